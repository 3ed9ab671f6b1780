package control

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/internal/engine"
)

// RecoverCalls passes on the calls of sent that attached tests have left in files beside a socket, because a runner has
// killed their process. sdk/node/sent.js writes these files.
func RecoverCalls(stage *engine.Stage, socket string) error {
	dir, name := filepath.Dir(socket), filepath.Base(socket)
	entries, _ := os.ReadDir(dir) // The directory may have been deleted.
	var errs []error
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), name+".calls-") {
			path := filepath.Join(dir, entry.Name())
			errs = append(errs, passOnFile(stage, path), os.Remove(path))
		}
	}
	return errors.Join(errs...)
}

func passOnFile(stage *engine.Stage, path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	for line := range bytes.Lines(text) {
		var kept struct {
			Test  string    `json:"test"`
			Topic string    `json:"topic"`
			Call  sent.Call `json:"call"`
		}
		if err := json.Unmarshal(line, &kept); err != nil {
			return fmt.Errorf("a call of sent in %s: %w", path, err)
		}
		if err := stage.Test(kept.Test).Sent(kept.Topic, kept.Call); err != nil {
			return err
		}
	}
	return nil
}
