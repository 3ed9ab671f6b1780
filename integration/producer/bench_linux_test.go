package producer

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

// BenchmarkProducerTest gives a safe shop in each language the whole test. Its peer is the test in Go, which starts no process.
func BenchmarkProducerTest(b *testing.B) {
	var inGo time.Duration
	for _, l := range append([]language{golang}, otherLanguages(b)...) {
		b.Run(l.name, func(b *testing.B) {
			var cpu time.Duration
			var peakKB int
			for b.Loop() {
				cpu, peakKB = measure(b, l)
			}
			if l.name == golang.name {
				inGo = cpu
			}
			b.ReportMetric(cpu.Seconds(), "CPU-s")
			b.ReportMetric(float64(peakKB)/1024, "peak-MiB")
			if inGo > 0 {
				b.ReportMetric(float64(cpu)/float64(inGo), "CPU/Go")
			}
		})
	}
}

// measure runs the test, and returns the processor time and the highest memory of all its processes together.
func measure(b *testing.B, l language) (cpu time.Duration, peakKB int) {
	var out bytes.Buffer
	cmd := l.cmd(b.Context(), "waits")
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		b.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	sample := time.NewTicker(time.Second)
	defer sample.Stop()
	for {
		select {
		case <-sample.C:
			peakKB = max(peakKB, memoryKB(strconv.Itoa(cmd.Process.Pid)))
		case err := <-ended:
			if err != nil {
				b.Fatalf("%v:\n%s", err, &out)
			}
			return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), peakKB
		}
	}
}

// memoryKB returns the memory of a process and its descendants, with shared pages counted once. Any of them may have ended.
func memoryKB(pid string) (kB int) {
	rollup, _ := os.ReadFile("/proc/" + pid + "/smaps_rollup")
	_, line, _ := strings.Cut(string(rollup), "\nPss:")
	_, _ = fmt.Sscan(line, &kB)
	lists, _ := filepath.Glob("/proc/" + pid + "/task/*/children")
	for _, list := range lists {
		children, _ := os.ReadFile(list)
		for child := range strings.FieldsSeq(string(children)) {
			kB += memoryKB(child)
		}
	}
	return kB
}
