package reportcard

import _ "github.com/minikafka/minikafka/internal/testkit/withtwin"
