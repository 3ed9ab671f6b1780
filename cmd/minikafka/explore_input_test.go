package main

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestExploreSaysThatItDropsAPipe(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		bytes         int
		before, after time.Duration // the pauses around the bytes
		isKept, warns bool
	}{
		"empty":                      {isKept: true},
		"just in time":               {bytes: 1, after: 999 * time.Millisecond, isKept: true},
		"just short enough":          {bytes: mostPipeBytes, isKept: true},
		"too long":                   {bytes: mostPipeBytes + 1, warns: true},
		"ends late":                  {bytes: 1, after: 1001 * time.Millisecond, warns: true},
		"begins late":                {bytes: 1, before: time.Minute, warns: true},
		"left open by a test runner": {after: time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			pipe, writer := io.Pipe()
			go func() {
				time.Sleep(test.before)
				_, _ = writer.Write(make([]byte, test.bytes))
				time.Sleep(test.after)
				_ = writer.Close()
			}()
			var warnings strings.Builder
			isKept := readPipe(pipe, &warnings) != nil
			time.Sleep(time.Hour)
			synctest.Wait()
			if isKept != test.isKept || strings.Contains(warnings.String(), "no standard input") != test.warns {
				t.Errorf("%s: kept: %v, with the warnings %q", name, isKept, warnings.String())
			}
		})
	}
}
