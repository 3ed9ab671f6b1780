package callsite

import "testing"

func TestNamesFitTheLanguage(t *testing.T) {
	t.Parallel()
	for site, want := range map[string]string{
		OfCaller():          `Sent, RequireNoLoss, minikafka.Config("a.b", "2")`,
		"test_shop.py:3":    `sent, require_no_loss, configs={"a.b": 2}`,
		"shop.go.test.js:3": "sent, requireNoLoss, the option --set=a.b=2",
		"ShopTest.kt:3":     "sent, requireNoLoss, the option --set=a.b=2",
	} {
		if got := Method(site, "Sent") + ", " + Method(site, "RequireNoLoss") + ", " + BrokerConfig(site, "a.b", 2); got != want {
			t.Errorf("%s: got %q, want %q", site, got, want)
		}
	}
}
