package log

import "testing"

func TestWhichSyncsCallTheHook(t *testing.T) {
	t.Parallel()
	calls := 0
	d := testDB(t, Options{BeforeSync: func() error { calls++; return nil }})
	p := testPartition(t, d, 0)
	put := func() { keyed(t, p, BatchOptions{}, "k", "v") }
	check := func(what string, sync func() error, want int) {
		t.Helper()
		calls = 0
		if err := sync(); err != nil || calls != want {
			t.Errorf("%s has called the hook %d times, want %d; its error is %v", what, calls, want, err)
		}
	}

	check("Sync without records", d.Sync, 1)
	p.WantSync(true)
	check("the policy's sync without records", d.SyncWanted, 0)
	put()
	check("the policy's sync of a record", d.SyncWanted, 1)
	check("a second sync of that record", d.CheckpointAndSyncWanted, 0)

	put()
	p.WantSync(false)
	check("the sync of a record that has asked earlier", d.CheckpointAndSyncWanted, 1)
	put()
	check("the sync of a record that asks for none", d.CheckpointAndSyncWanted, 0)
	put()
	p.WantSync(true)
	check("the sync of a record that asks later", d.CheckpointAndSyncWanted, 1)

	put()
	check("Close", d.Close, 0)
}
