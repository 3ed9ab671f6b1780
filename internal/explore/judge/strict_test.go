package judge

import "testing"

func TestUnsafeSettings(t *testing.T) {
	t.Parallel()
	for settings, want := range map[Settings]string{
		{}:                                      "",
		{Replicas: 1}:                           "replication factor 1",
		{Replicas: 2}:                           "replication factor 2",
		{Replicas: 3}:                           "",
		{MinISR: 1}:                             "min.insync.replicas=1",
		{MinISR: 2}:                             "",
		{Replicas: 3, MinISR: 2}:                "",
		{Replicas: 3, MinISR: 3}:                "min.insync.replicas=3",
		{Replicas: 4, MinISR: 3}:                "",
		{Replicas: 3, MinISR: 2, Unclean: true}: "unclean.leader.election.enable=true",
	} {
		if got := settings.Unsafe(); got != want {
			t.Errorf("%+v: got %q, want %q", settings, got, want)
		}
	}
}
