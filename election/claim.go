package election

import "maps"

// claim is the first command of each reign: once it is applied, so are all commands of
// earlier reigns. The first claim ever formats the cluster. Result: nil.
type claim struct {
	Controller int32
	ClusterID  string
	Features   map[string]int16
	Static     map[string]string
	// Revision is that of the rules for the commands that follow.
	Revision int
}

// Controllers replay their log, so a stored command must keep its effect. A changed rule
// therefore gets a revision, and applies from the first claim that names it.
const (
	// revisionLists has these rules:
	//   - A repeated reassignment keeps its lists.
	//   - The election is unclean if a cancelled reassignment leaves no replica in sync.
	//   - Turning ELR on or off clears old ELRs. A partition without an ISR still elects from its ELR.
	//   - A broker whose disk has recovered can be elected at once.
	//   - A replica that fails while its disk hangs stays offline when the disk has recovered.
	revisionLists = 1
	// revisionTrimmed ignores white space around the values of configs, as brokers do.
	revisionTrimmed = 2
	latestRevision  = revisionTrimmed
)

func (c *claim) apply(e *edit) (any, error) {
	e.changed = true
	e.Static = c.Static
	e.Revision = c.Revision
	if e.FeaturesEpoch != 0 {
		return nil, nil
	}
	e.ClusterID = c.ClusterID
	e.Features, e.FeaturesEpoch = cloned(c.Features), int64(e.Index)
	maps.DeleteFunc(e.Features, func(_ string, level int16) bool { return level == 0 })
	if e.elrOn() {
		e.makeSafeForELR()
	}
	return nil, nil
}

// makeSafeForELR sets min.insync.replicas for the cluster and removes it from single
// brokers, since the controller must know it
// (ConfigurationControlManager.maybeGenerateElrSafetyRecords).
func (e *edit) makeSafeForELR() {
	if _, ok := e.ClusterConfigs[minISRConfig]; !ok {
		e.ClusterConfigs = cloned(e.ClusterConfigs)
		e.ClusterConfigs[minISRConfig] = e.static(minISRConfig)
	}
	for id, configs := range e.BrokerConfigs {
		rest := maps.Clone(configs)
		delete(rest, minISRConfig)
		e.setOverrides(ConfigResource{IsBroker: true, Broker: id}, rest)
	}
}

// electPeriodically elects preferred leaders (RCM.maybeBalancePartitionLeaders), or
// elects uncleanly where configs allow it (RCM.maybeElectUncleanLeaders). Result: nil.
type electPeriodically struct{ Preferred bool }

// maxElections limits one round, as in Kafka.
const maxElections = 1000

func (c *electPeriodically) apply(e *edit) (any, error) {
	left := maxElections
	match, mode := leaderless, electUnclean
	if c.Preferred {
		match, mode = imbalanced, electPreferred
	}
	e.eachPartition(match, func(t *Topic, i int, p *Partition) {
		if left > 0 && (c.Preferred || e.uncleanAllowed(t)) && e.change(t, i, unchanged(p, mode)) {
			left--
		}
	})
	return nil, nil
}

// imbalanced reports whether the preferred leader does not lead the partition.
func imbalanced(p *Partition) bool { return p.Leader != p.Replicas[0] }
