package election

// FeatureRange is the range of supported levels of a feature.
type FeatureRange struct{ Min, Max int16 }

// SupportedFeatures are the features of Apache Kafka 4.4.0.
var SupportedFeatures = map[string]FeatureRange{
	"group.version":                    {0, 1},
	"kraft.version":                    {0, 1},
	"metadata.version":                 {7, 33},
	"share.version":                    {0, 2},
	"streams.version":                  {0, 1},
	"transaction.version":              {0, 2},
	"eligible.leader.replicas.version": {0, 1},
}

// DefaultFeatures are the finalized levels of a new Apache Kafka 4.4.0 cluster: the highest
// that it supports. The caller may change the map.
func DefaultFeatures() map[string]int16 {
	levels := map[string]int16{}
	for name, supported := range SupportedFeatures {
		levels[name] = supported.Max
	}
	return levels
}
