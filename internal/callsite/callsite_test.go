package callsite

import "testing"

func TestSpell(t *testing.T) {
	t.Parallel()
	const message = "pass it to Sent, or set RequireNoLoss"
	for site, want := range map[string]string{
		OfCaller():          message,
		"test_shop.py:3":    "pass it to sent, or set require_no_loss",
		"shop.go.test.js:3": "pass it to sent, or set requireNoLoss",
		"ShopTest.kt:3":     "pass it to sent, or set requireNoLoss",
	} {
		if got := Spell(site, message); got != want {
			t.Errorf("%s: got %q, want %q", site, got, want)
		}
	}
}
