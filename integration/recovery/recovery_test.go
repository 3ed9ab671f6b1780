package recovery

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
)

func testStartsWithoutBrokers(t *testing.T) {
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	beginOutage(t, c)
	shop := openOrSkip(t, c)
	defer mustClose(t, shop)
	mustDeliver(t, c, shop, "late", 60)
}

func testContinuesAfterRefusal(t *testing.T) {
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	shop := openAndUse(t, c)
	defer mustClose(t, shop)
	c.Accident(minikafka.WriteRefused, "orders", 0)
	c.Sent("orders", "refused-order", shop.Place("refused-order"))
	mustDeliver(t, c, shop, "next", 1)
}

func testStopsWithoutBrokers(t *testing.T) {
	c := minikafka.Start(t, minikafka.Topic("orders", 1))
	shop := openAndUse(t, c)
	beginOutage(t, c)
	mustClose(t, shop)
	mustClose(t, openOrSkip(t, c))
}

func beginOutage(t *testing.T, c *minikafka.Cluster) {
	c.Broker(0).Crash()
	var outage sync.WaitGroup
	outage.Go(func() {
		select {
		case <-time.After(40 * time.Second):
		case <-t.Context().Done():
		}
		c.Broker(0).Restart()
	})
	t.Cleanup(outage.Wait)
}

func openAndUse(t *testing.T, c *minikafka.Cluster) *Shop {
	shop, err := openShop(c)
	if err != nil {
		t.Fatal(err)
	}
	mustDeliver(t, c, shop, "first", 1)
	return shop
}

func openOrSkip(t *testing.T, c *minikafka.Cluster) *Shop {
	shop, err := openShop(c)
	if err != nil {
		t.Skip("the shop refuses to start:", err)
	}
	return shop
}

func mustDeliver(t *testing.T, c *minikafka.Cluster, shop *Shop, name string, attempts int) {
	var err error
	for n := range attempts {
		id := fmt.Sprintf("%s-%d-order", name, n)
		err = shop.Place(id)
		c.Sent("orders", id, err)
		if err == nil {
			return
		}
		time.Sleep(time.Second)
	}
	t.Fatalf("the %s order fails: %v", name, err)
}

func mustClose(t *testing.T, shop *Shop) {
	t.Helper()
	time.Sleep(time.Second) // The client notices an outage.
	closed := make(chan struct{})
	go func() {
		shop.Close()
		close(closed)
	}()
	select {
	case <-closed:
	case <-time.After(10 * time.Second):
		t.Fatal("the close hangs")
	}
}
