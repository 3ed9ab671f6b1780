package main

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/command/control"
)

// BenchmarkProduce loads a keyed file into 12 partitions with three replicas, with the command and with kcat in turn.
// Both are processes, and wait for acks=all. It reports medians.
func BenchmarkProduce(b *testing.B) {
	if _, err := exec.LookPath("kcat"); err != nil {
		b.Skip("kcat is not installed")
	}
	for _, input := range []struct {
		name                string
		records, valueBytes int
		isPipe              bool
	}{{"20B", 1_000_000, 20, false}, {"200B", 200_000, 200, false}, {"200B-pipe", 200_000, 200, true}, {"10kB", 5000, 10_000, false}} {
		b.Run(input.name, func(b *testing.B) {
			c := minikafka.Start(b, minikafka.Brokers(3), minikafka.Topic("orders", 12))
			dir := b.TempDir()
			env := func(name string) string { return map[string]string{"XDG_RUNTIME_DIR": dir}[name] }
			socket, err := control.Listen(env, filepath.Join(dir, "s"), "")
			if err != nil {
				b.Fatal(err)
			}
			defer socket.Serve(control.NewExecutor(c.Unchecked()).Do)()
			path := filepath.Join(dir, "orders.txt")
			if err := os.WriteFile(path, []byte(keyedLines(input.records, input.valueBytes)), 0o600); err != nil {
				b.Fatal(err)
			}
			var ours, kcat []float64
			for b.Loop() {
				ours = append(ours, secondsToLoad(b, path, input.isPipe, os.Args[0], "produce", "orders", "--control", socket.Path, "--property", "parse.key=true"))
				kcat = append(kcat, secondsToLoad(b, path, input.isPipe, "kcat", "-P", "-b", c.Bootstrap(), "-t", "orders", "-K", "\t"))
			}
			slices.Sort(ours)
			slices.Sort(kcat)
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(ours[b.N/2], "produce-s")
			b.ReportMetric(kcat[b.N/2], "kcat-s")
			b.ReportMetric(ours[b.N/2]/kcat[b.N/2], "produce/kcat")
		})
	}
}

// secondsToLoad runs a program with a file as its input.
func secondsToLoad(b *testing.B, path string, isPipe bool, program string, args ...string) float64 {
	file, err := os.Open(path)
	if err != nil {
		b.Fatal(err)
	}
	defer file.Close()
	cmd := exec.CommandContext(b.Context(), program, args...)
	cmd.Env = append(os.Environ(), asCommand+"=1")
	cmd.Stdin = file
	if isPipe {
		cmd.Stdin = io.MultiReader(file)
	}
	began := time.Now()
	if output, err := cmd.CombinedOutput(); err != nil {
		b.Fatalf("%s: %v: %s", program, err, output)
	}
	return time.Since(began).Seconds()
}
