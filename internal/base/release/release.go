// Package release knows which requests and features each release of Apache Kafka has. A broker
// speaks as an older release by offering less. Its handlers are the same for all releases. The configs
// that differ are in internal/protocol/configs/older.tsv.
package release

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Latest is the name of the release that brokers speak as by default.
const Latest = "4.4"

// StaticConfig is the static config that tells a controller the name of its release. Users cannot set it.
const StaticConfig = "minikafka.release"

// Release is what the brokers of a release offer. It does not change.
type Release struct {
	// Name is the major and the minor version, such as 3.9.
	Name     string
	Features map[string]Feature
	requests requests
}

// Feature has the levels of a feature that a release supports, and the level of its new clusters.
type Feature struct{ Min, Max, Default int16 }

// requests has the newest version of each request.
type requests map[kmsg.Key]int16

var patchVersion = regexp.MustCompile(`^(\d+\.\d+)\.\d+$`)

// Find returns a release by a version such as 3.9 or 3.9.1. The empty version means [Latest].
func Find(version string) (*Release, error) {
	name := patchVersion.ReplaceAllString(version, "$1")
	if name == "" {
		name = Latest
	}
	r := &Release{Name: name, Features: map[string]Feature{}, requests: requests{}}
	var known []string
	for _, change := range changes {
		maps.Copy(r.requests, change.requests)
		maps.Copy(r.Features, change.Features)
		if change.Name == name {
			return r, nil
		}
		known = append(known, change.Name)
	}
	return nil, fmt.Errorf("unknown Kafka version %q: choose one of %s", version, strings.Join(known, ", "))
}

// Before reports whether a release is older than another one. An empty or unknown name means [Latest].
func Before(name, other string) bool {
	position := func(name string) int {
		if i := slices.IndexFunc(changes, func(r Release) bool { return r.Name == name }); i >= 0 {
			return i
		}
		return len(changes) - 1
	}
	return position(name) < position(other)
}

// LowersMinISR reports whether acks=all needs no more replicas than a partition has, even if min.insync.replicas is
// higher (Partition.effectiveMinIsr).
func (r *Release) LowersMinISR() bool { return !Before(r.Name, "3.7") }

// KnowsSubnets reports whether the host of an ACL can be a subnet (KIP-1276). Older releases take any host for plain text.
func (r *Release) KnowsSubnets() bool { return !Before(r.Name, "4.4") }

// Newest returns the newest version of a request, or -1 if the release lacks the request.
func (r *Release) Newest(key kmsg.Key) int16 {
	if version, has := r.requests[key]; has {
		return version
	}
	return -1
}

// neededRequests are the requests that clients send when they see that a feature is on.
var neededRequests = map[string]requests{
	transactionVersion: {kmsg.Produce: 12, kmsg.EndTxn: 5, kmsg.TxnOffsetCommit: 5},
	groupVersion:       {kmsg.ConsumerGroupHeartbeat: 0},
	shareVersion:       {kmsg.ShareGroupHeartbeat: 1},
	streamsVersion:     {kmsg.StreamsGroupHeartbeat: 0},
}

// Limit returns the release with only those requests and versions that newest allows, except that ApiVersions
// cannot be left out. A feature whose requests are then missing is off in new clusters.
func (r *Release) Limit(newest func(key int16) (version int16, allowed bool)) *Release {
	limited := &Release{Name: r.Name, Features: maps.Clone(r.Features), requests: requests{}}
	for key, own := range r.requests {
		if version, allowed := newest(key.Int16()); allowed {
			limited.requests[key] = min(own, version)
		} else if key == kmsg.ApiVersions {
			limited.requests[key] = own
		}
	}
	for name, feature := range r.Features {
		if !limited.Usable(name) {
			feature.Default = 0
			limited.Features[name] = feature
		}
	}
	return limited
}

// Usable reports whether the release has the requests with which clients use a feature.
func (r *Release) Usable(feature string) bool {
	for key, version := range neededRequests[feature] {
		if r.Newest(key) < version {
			return false
		}
	}
	return true
}

// Unsupported lists the feature levels that are too new for the release, as name=level. It returns "" if there are none.
func (r *Release) Unsupported(levels map[string]int16) string {
	var tooNew []string
	for name, level := range levels {
		if level > r.Features[name].Max {
			tooNew = append(tooNew, fmt.Sprintf("%s=%d", name, level))
		}
	}
	slices.Sort(tooNew)
	return strings.Join(tooNew, ", ")
}

// OldestFor returns the name of the oldest release that supports the feature levels.
func OldestFor(levels map[string]int16) string {
	for _, change := range changes {
		if r, _ := Find(change.Name); r.Unsupported(levels) == "" {
			return r.Name
		}
	}
	return Latest
}
