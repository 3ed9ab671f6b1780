package failures

import _ "github.com/minikafka/minikafka/internal/testkit/withtwin"
