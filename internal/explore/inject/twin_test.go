package inject_test

import _ "github.com/minikafka/minikafka/internal/testkit/withtwin"
