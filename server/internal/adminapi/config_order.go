package adminapi

import (
	"cmp"
	_ "embed"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
)

//go:embed config_order.txt
var configOrder string

// configPlaces maps each line of config_order.txt to its number, from 1.
var configPlaces = sync.OnceValue(func() map[string]int {
	places := map[string]int{}
	for i, line := range strings.Split(configOrder, "\n") {
		places[strings.TrimSpace(line)] = i + 1
	}
	return places
})

// sortAsKafka puts configs into Kafka's order, on which some tests of clients rely. Configs that
// Kafka lists only if they are set come last.
func sortAsKafka(resource kmsg.ConfigResourceType, entries []kmsg.DescribeConfigsResponseResourceConfig) {
	places, prefix := configPlaces(), resource.String()+" "
	place := func(name string) int { return cmp.Or(places[prefix+name], math.MaxInt) }
	slices.SortStableFunc(entries, func(a, b kmsg.DescribeConfigsResponseResourceConfig) int {
		return cmp.Compare(place(a.Name), place(b.Name))
	})
}
