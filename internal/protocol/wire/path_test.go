package wire_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/protocol/wire"
	"github.com/minikafka/minikafka/internal/testkit/seed"
)

func TestScanNamesTheField(t *testing.T) {
	t.Parallel()
	const produce = "\xff\xff\x00\x01\x00\x00\x00\x00" // up to its topics
	for _, c := range []struct {
		key, version int16
		body, want   string
	}{
		{3, 9, "\x02\x02t\x00\x00\x00\x00", "Metadata version 9, field TaggedFields, at byte 7 of 7: the request ends before"},
		{3, 9, "\x02\x02t\x00\x00", "field IncludeClusterAuthorizedOperations,"},
		{3, 9, "\x03\x02t\x00\x09abc", "field Topics[1].Topic, at byte 5 of 8: its length is 8, but only 3 bytes are left"},
		{3, 1, "\x00\x00\x00\x05\x00", "field Topics, at byte 4 of 5: its count is 5, which needs at least 10 bytes"},
		{10, 3, "\x00\x00\x00", "FindCoordinator version 3, field CoordinatorKey, at byte 1 of 3: it must not be null"},
		{15, 0, "\x00\x00\x00\x01\xff\xff", "field Groups[0], at byte 6 of 6: it must not be null"},
		{75, 0, "\x01\x00\x00\x00\x01\x01\x02t\x00", "field Cursor.Partition,"},
		{0, 3, produce[:4], "field TimeoutMillis,"},
		{0, 3, produce + "\x00\x00\x00\x01\x00\x01t\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x09x", "field Topics[0].Partitions[0].Records,"},
	} {
		if err := wire.Scan(c.key, c.version, []byte(c.body)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: got %v, want %q", c.body, err, c.want)
		}
	}
}

func TestEveryFieldHasAPath(t *testing.T) {
	t.Parallel()
	r := seed.Rand(t)
	path := regexp.MustCompile(`field [A-Z]\w*(\[\d+]|\.[A-Z]\w*)*, at byte \d+ of \d+: \w`)
	eachRequest(func(key, version int16) {
		body := randomRequest(r, key, version).AppendTo(nil)
		for n := range body {
			if err := wire.Scan(key, version, body[:n:n]); err == nil || !path.MatchString(err.Error()) {
				t.Fatalf("cut at %d: %v", n, err)
			}
		}
	})
}
