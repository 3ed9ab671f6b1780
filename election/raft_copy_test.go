package election

import (
	"log/slog"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
)

func TestAStoreContinuesWhenItsSecondCopyFails(t *testing.T) {
	t.Parallel()
	dir, failures := t.TempDir(), 0
	commits := &boltfile.Commits{
		Done: func(uint64, error) {}, Copy: filepath.Join(dir, "copy"), CopyFailed: func(error) { failures++ },
	}
	s, _, err := openStore(ControllerConfig{Path: filepath.Join(dir, "own"), Commits: commits, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.second.db.Close(); err != nil { // so its next transaction fails
		t.Fatal(err)
	}
	commands := []string{"at the failure", "after it"}
	for i, command := range commands {
		if err := s.StoreLog(&raft.Log{Index: uint64(i + 1), Term: 1, Data: []byte(command)}); err != nil {
			t.Error(err)
		}
	}
	if err := s.close(true); err != nil || failures != 1 {
		t.Errorf("%d failures were reported, %v", failures, err)
	}

	s, _, err = openStore(ControllerConfig{Path: filepath.Join(dir, "own"), Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.close(false) }()
	for i, want := range commands {
		var entry raft.Log
		if err := s.GetLog(uint64(i+1), &entry); err != nil || string(entry.Data) != want {
			t.Errorf("entry %d is %q, want %q: %v", i+1, entry.Data, want, err)
		}
	}
}
