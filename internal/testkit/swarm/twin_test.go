package swarm

import _ "github.com/minikafka/minikafka/internal/testkit/withtwin"
