package adapter

import (
	"errors"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/explore/workload"
)

func TestExitErrorTellsCrashesFromErrors(t *testing.T) {
	t.Parallel()
	const traceback = "Traceback (most recent call last):\n  File \"a.py\", line 1, in <module>\n"
	for _, c := range []struct {
		code      int
		log, ends string
		isCrash   bool
	}{
		{139, "", "exited with 139", true},
		{1, traceback + "AttributeError: no close\n", "AttributeError: no close", true},
		{1, traceback + "NoBrokersAvailable\n", "NoBrokersAvailable", false},
		{1, traceback + "TypeError: handled\nno brokers, giving up\n", "no brokers, giving up", false},
		{1, "TypeError: null\n    at close (a.js:1:1)\n\nNode.js v20.20.2\n", "TypeError: null", true},
		{1, "KafkaJSError: refused\n    at connect (a.js:1:1)\n\nNode.js v20.20.2\n", "KafkaJSError: refused", false},
		{1, "Exception in thread \"main\" java.lang.NullPointerException\n\tat Shop.close(Shop.java:1)\n", "NullPointerException", true},
		{1, "Exception in thread \"main\" org.apache.kafka.common.KafkaException\n\tat Shop.open(Shop.java:1)\n", "KafkaException", false},
		{2, "panic: send on closed channel\n\ngoroutine 1 [running]:\nmain.main()\n\t/a.go:1 +0x1\n", "closed channel", true},
		{2, "panic: no brokers\n\ngoroutine 1 [running]:\nmain.main()\n\t/a.go:1 +0x1\n", "panic: no brokers", false},
	} {
		err := exitError(c.code, c.log)
		if _, isCrash := errors.AsType[*workload.Crash](err); isCrash != c.isCrash || !strings.HasSuffix(err.Error(), c.ends) {
			t.Errorf("%q gives %#v", c.log, err)
		}
	}
}
