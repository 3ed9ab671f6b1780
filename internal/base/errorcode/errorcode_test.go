package errorcode_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/internal/base/errorcode"
)

// The file lists the constants of org.apache.kafka.common.protocol.Errors.
func TestEveryErrorOfKafka(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("testdata/kafka-4.4.0.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		var code int16
		var name string
		if _, err := fmt.Sscan(line, &code, &name); err != nil {
			t.Fatal(err)
		}
		if got, _ := errorcode.Named(name); got != code || errorcode.Name(code) != name {
			t.Errorf("%s has the code %d, and %d has the name %s", name, got, code, errorcode.Name(code))
		}
		if err := errorcode.Err(code); !strings.HasPrefix(err.Error(), name) || !errors.Is(err, kerr.ErrorForCode(code)) {
			t.Errorf("the error of %s is %v", name, err)
		}
	}
	if code, _ := errorcode.Named("NOT_LEADER_FOR_PARTITION"); code != 6 {
		t.Errorf("the former name of error 6 has the code %d", code)
	}
}
