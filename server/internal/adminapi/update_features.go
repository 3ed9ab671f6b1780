package adminapi

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
)

// The upgrade types (FeatureUpdate.UpgradeType).
const (
	upgradeOnly   = 1
	safeDowngrade = 2
)

// UpdateFeatures serves UpdateFeatures (57), versions 0-2. It makes all updates or none. v1 has
// upgrade types where v0 has a flag for downgrades; v2 has no results by feature.
func UpdateFeatures(r *broker.Request, q *kmsg.UpdateFeaturesRequest) (kmsg.Response, error) {
	ctx, cancel := withTimeout(r, q.TimeoutMillis)
	defer cancel()
	resp := q.ResponseKind().(*kmsg.UpdateFeaturesResponse)
	command := election.UpdateFeatures{ValidateOnly: q.Version >= 1 && q.ValidateOnly}
	for _, u := range q.FeatureUpdates {
		update := election.FeatureUpdate{Name: u.Feature, Level: u.MaxVersionLevel, UpgradeType: u.UpgradeType}
		if q.Version == 0 {
			update.UpgradeType = upgradeOnly
			if u.AllowDowngrade {
				update.UpgradeType = safeDowngrade
			}
		}
		command.Updates = append(command.Updates, update)
	}
	if err := checkReleases(r.Broker, command.Updates); err != nil {
		resp.ErrorCode, resp.ErrorMessage = describedError(err)
		return resp, nil
	}
	results, err := do[map[string]error](ctx, r.Broker, &command)
	if err != nil {
		resp.ErrorCode, resp.ErrorMessage = describedError(err)
		return resp, nil
	}
	for _, u := range q.FeatureUpdates {
		a := kmsg.UpdateFeaturesResponseResult{Feature: u.Feature}
		a.ErrorCode, a.ErrorMessage = apiError(results[u.Feature])
		resp.Results = append(resp.Results, a)
	}
	if !command.ValidateOnly {
		r.Broker.Settle(ctx, nil)
	}
	return resp, nil
}

// checkReleases refuses a level that is too new for one of the brokers (FeatureControlManager.reasonNotSupported).
// It leaves levels that no release has to the controller.
func checkReleases(b *broker.Broker, updates []election.FeatureUpdate) error {
	if b.Config.Releases == nil {
		return nil
	}
	for id, release := range b.Config.Releases() {
		for _, u := range updates {
			supported := release.Features[u.Name]
			if supported.Max < u.Level && u.Level <= election.SupportedFeatures[u.Name].Max {
				why := fmt.Sprintf("Invalid update version %d for feature %s. Broker %d only supports versions %d-%d",
					u.Level, u.Name, id, supported.Min, supported.Max)
				return broker.Refuse(election.ErrInvalidUpdateVersion, why)
			}
		}
	}
	return nil
}
