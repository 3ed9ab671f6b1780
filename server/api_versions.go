package server

import (
	"fmt"
	"maps"
	"regexp"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
)

// softwareName matches names and versions of client software (KIP-511). Unlike Kafka's equivalent
// expression, it needs no backtracking, which takes 32 kB.
var softwareName = regexp.MustCompile(`^[a-zA-Z0-9]+(?:[\-.]+[a-zA-Z0-9]+)*$`)

// oldLibrdkafka matches the name and the version of librdkafka 1.4 to 1.7, also in a wrapper. Earlier ones give no name, and
// confluent-kafka-go gives its own name with librdkafka's version. Some send no ListOffsets to a broker without its
// version 0, so no request shows their trouble.
var oldLibrdkafka = regexp.MustCompile(`(rdkafka|confluent-kafka-go)[ -]v?1\.[4-7]\.`)

// apiVersions serves ApiVersions (18), versions 0-5.
//
// From v3 on the client names its software; v4 shows features whose lowest level is 0, which
// v3 hides; v5 names the broker that the client expects (KIP-1242). An unknown version is
// answered by unsupportedApiVersions, and the connection stays open.
func apiVersions(r *broker.Request, q *kmsg.ApiVersionsRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.ApiVersionsResponse)
	if err := checkApiVersions(r.Broker, q); err != nil {
		if hasInvalidSoftware(q) {
			r.Warn("a client's software name or version is invalid, so its request is refused, as Kafka does: "+
				"use only letters and digits, with dots or hyphens between them",
				"ClientSoftwareName", fmt.Sprintf("%.100s", q.ClientSoftwareName), "ClientSoftwareVersion", fmt.Sprintf("%.100s", q.ClientSoftwareVersion))
		}
		resp.ErrorCode = broker.ErrorCode(err)
		return resp, nil
	}
	if oldLibrdkafka.MatchString(q.ClientSoftwareName + " " + q.ClientSoftwareVersion) {
		r.Warn("a client's librdkafka is too old to consume from minikafka or Kafka 4, because it cannot look up the start or the end " +
			"of a partition there: upgrade it to 1.8.2 or later")
	}
	speaks := r.Broker.Config.Release
	for _, a := range r.Broker.APIs {
		if offer := offered(r.Broker, &a); offer.MaxVersion >= offer.MinVersion {
			resp.ApiKeys = append(resp.ApiKeys, offer)
		}
	}
	supported := speaks.Features
	for _, name := range slices.Sorted(maps.Keys(supported)) {
		f := kmsg.ApiVersionsResponseSupportedFeature{Name: name, MinVersion: supported[name].Min, MaxVersion: supported[name].Max}
		if q.Version >= 4 || f.MinVersion > 0 {
			resp.SupportedFeatures = append(resp.SupportedFeatures, f)
		}
	}
	image := r.Broker.Image()
	resp.FinalizedFeaturesEpoch = image.FeaturesEpoch
	for _, name := range slices.Sorted(maps.Keys(image.Features)) {
		if level := image.Features[name]; level > 0 && speaks.Usable(name) {
			f := kmsg.ApiVersionsResponseFinalizedFeature{Name: name, MinVersionLevel: level, MaxVersionLevel: level}
			resp.FinalizedFeatures = append(resp.FinalizedFeatures, f)
		}
	}
	return resp, nil
}

func hasInvalidSoftware(q *kmsg.ApiVersionsRequest) bool {
	return q.Version >= 3 && (!softwareName.MatchString(q.ClientSoftwareName) || !softwareName.MatchString(q.ClientSoftwareVersion))
}

func checkApiVersions(b *broker.Broker, q *kmsg.ApiVersionsRequest) error {
	if hasInvalidSoftware(q) {
		return kerr.InvalidRequest
	}
	switch {
	case q.Version < 5, q.ClusterID == nil && q.NodeID == -1:
		return nil
	case q.ClusterID == nil || q.NodeID == -1:
		return kerr.InvalidRequest
	case *q.ClusterID != b.Config.ClusterID || q.NodeID != b.Config.ID:
		return kerr.RebootstrapRequired
	}
	return nil
}

// unsupportedApiVersions answers a request of an unknown version: in version 0, with the
// versions of ApiVersions alone. Before KIP-511, which has added v3, the list was empty.
func unsupportedApiVersions(offer kmsg.ApiVersionsResponseApiKey) kmsg.Response {
	resp := kmsg.NewPtrApiVersionsResponse()
	resp.Version = 0
	resp.ErrorCode = kerr.UnsupportedVersion.Code
	if offer.MaxVersion >= 3 {
		resp.ApiKeys = append(resp.ApiKeys, offer)
	}
	return resp
}

// offered returns the versions of a request that the broker's release offers to clients. The range may be empty.
// minikafka's own requests need no connection, and can use all versions.
func offered(b *broker.Broker, a *broker.API) kmsg.ApiVersionsResponseApiKey {
	return kmsg.ApiVersionsResponseApiKey{ApiKey: int16(a.Key), MinVersion: a.Min, MaxVersion: min(a.Max, b.Config.Release.Newest(a.Key))}
}
