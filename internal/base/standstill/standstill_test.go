package standstill

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyALatePeriodHasAStandstill(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	for _, c := range []struct{ waited, period, want time.Duration }{
		{0, 200 * ms, 0},
		{250 * ms, 200 * ms, 0},
		{251 * ms, 200 * ms, 201 * ms},
		{24 * ms, 4 * ms, 0},
		{25 * ms, 4 * ms, 24 * ms},
	} {
		if got := During(c.waited, c.period); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestTimeoutIsExactInARunningProcess(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const timeout = time.Second + 3
		begin := time.Now()
		expired := make(chan time.Duration, 3)
		defer AfterFunc(timeout, func() bool {
			expired <- time.Since(begin)
			return len(expired) == 2
		})()
		time.Sleep(time.Minute)
		if len(expired) != 2 || <-expired != timeout || <-expired != 2*timeout {
			t.Error("the timeout has not expired exactly twice, and on time")
		}
	})
}
