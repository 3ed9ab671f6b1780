package security_test

import (
	"testing"

	"github.com/minikafka/minikafka/internal/protocol/security"
)

func TestPlainUsersHaveThePasswordOfTheirModule(t *testing.T) {
	t.Parallel()
	const config = `a.PlainLoginModule required user_shop="plain"; a.ScramLoginModule required user_shop="scram";`
	if got := security.PlainUsers(map[string]string{"sasl.jaas.config": config}, nil)["shop"]; got != "plain" {
		t.Errorf("the password is %q", got)
	}
}
