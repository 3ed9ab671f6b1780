package log

import "testing"

func TestWhichSyncsCallTheHook(t *testing.T) {
	t.Parallel()
	calls := 0
	d := testDB(t, Options{BeforeSync: func() error { calls++; return nil }})
	p, policy := testPartition(t, d, 0), syncPolicy{d}
	put := func() { keyed(t, p, BatchOptions{}, "k", "v") }
	check := func(what string, sync func() error, want int) {
		t.Helper()
		calls = 0
		if err := sync(); err != nil || calls != want {
			t.Errorf("%s has called the hook %d times, want %d; its error is %v", what, calls, want, err)
		}
	}

	check("Sync without records", d.Sync, 1)
	policy.WantSync(p, true)
	check("the policy's sync without records", policy.Sync, 0)
	put()
	check("the policy's sync of a record", policy.Sync, 1)
	check("a second sync of that record", policy.CheckpointAndSync, 0)

	put()
	policy.WantSync(p, false)
	check("the sync of a record that has asked earlier", policy.CheckpointAndSync, 1)
	put()
	check("the sync of a record that asks for none", policy.CheckpointAndSync, 0)
	put()
	policy.WantSync(p, true)
	check("the sync of a record that asks later", policy.CheckpointAndSync, 1)

	put()
	check("Close", d.Close, 0)
}
