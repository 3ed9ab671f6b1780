package kfake_test

import _ "github.com/minikafka/minikafka/internal/testkit/withtwin"
