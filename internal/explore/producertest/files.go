package producertest

import (
	"fmt"
	"os"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/base/ports"
	"github.com/minikafka/minikafka/internal/base/socket"
)

// This file keeps a low limit of open files from looking like a mistake of the code.

// filesPerRun is enough for the files and listeners of three brokers, a client's connections, and the pipes of an adapter.
// It also leaves room for the ports that ended runs keep.
const filesPerRun = 40

// runsThatFit returns how many runs can be under way within the limit of open files.
func runsThatFit() int { return max(1, ports.OpenFileLimit()/filesPerRun) }

// noteOnFiles returns a line if that limit has slowed the test down.
func (x *tester) noteOnFiles() []string {
	if fit := runsThatFit(); fit < min(x.Parallel, len(x.jobs)) {
		return []string{fmt.Sprintf("Note: The limit of %d open files allows only %d of the runs at a time. Raise it with ulimit -n for a faster test.",
			ports.OpenFileLimit(), fit)}
	}
	return nil
}

// isShortOfFiles reports whether this process can open hardly any more files. A run that has just ended has closed some.
func isShortOfFiles() bool {
	const spare = 10
	for range spare {
		file, err := os.Open(os.DevNull)
		if err != nil {
			return socket.OutOfFiles(err)
		}
		defer file.Close()
	}
	return false
}

// explainFiles adds the remedy to an error that comes from the limit.
func (x *tester) explainFiles(err error) error {
	if socket.OutOfFiles(err) {
		return advice.Add(err, x.allowMoreFiles())
	}
	return err
}

func (x *tester) allowMoreFiles() string {
	return fmt.Sprintf("Raise the limit of %d open files with ulimit -n, or lower %s.", ports.OpenFileLimit(), x.option("Parallel", "--parallel"))
}
