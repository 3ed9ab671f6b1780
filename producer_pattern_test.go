package minikafka

import "testing"

func TestPatternForAnotherTestIsNoMistake(t *testing.T) {
	t.Parallel()
	for pattern, isMistake := range map[string]bool{
		"TestShop/refund":         true,
		"Shop/singel":             true,
		"Sho/^singel$":            true,
		"Shop/single/no-laeder":   true,
		"Shop/close_at_once":      true,
		"":                        false,
		"Shop":                    false,
		"Shop/first":              false,
		"Shop/growin":             false,
		"Shop/simple":             false,
		"Shop/refund":             false,
		"/singel":                 false,
		"Shop|TestBilling/singel": false,
	} {
		if got := namesUnknownRun("TestShop", pattern); got != isMistake {
			t.Errorf("%q: got %v, want %v", pattern, got, isMistake)
		}
	}
}
