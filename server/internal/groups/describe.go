package groups

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// ListGroups returns the groups with one of the states and one of the types, as of an offset of the shard's log,
// sorted by id (GroupMetadataManager.listGroups). Empty filters match all
// groups.
func (s *Shard) ListGroups(states, types []string, asOf int64) []kmsg.ListGroupsResponseGroup {
	var all []kmsg.ListGroupsResponseGroup
	for _, g := range s.groups.AllAt(asOf) {
		l := kmsg.ListGroupsResponseGroup{Group: g.id(), ProtocolType: g.protocol(), GroupState: g.state(asOf), GroupType: string(g.kind())}
		if anyOf(states, func(want string) bool { return strings.EqualFold(strings.TrimSpace(want), l.GroupState) }) &&
			anyOf(types, func(want string) bool { return strings.EqualFold(want, l.GroupType) }) {
			all = append(all, l)
		}
	}
	slices.SortFunc(all, func(a, b kmsg.ListGroupsResponseGroup) int { return cmp.Compare(a.Group, b.Group) })
	return all
}

func anyOf(filter []string, f func(string) bool) bool {
	return len(filter) == 0 || slices.ContainsFunc(filter, f)
}

// describeKnowsMissingGroups is the first version of DescribeGroups that answers
// GROUP_ID_NOT_FOUND.
const describeKnowsMissingGroups = 6

// DescribeGroups describes groups of the classic protocol as of an offset of the shard's log
// (GroupMetadataManager.describeGroups).
func (s *Shard) DescribeGroups(ids []string, version int16, asOf int64) []kmsg.DescribeGroupsResponseGroup {
	var all []kmsg.DescribeGroupsResponseGroup
	for _, id := range ids {
		all = append(all, s.describe(id, version, asOf))
	}
	return all
}

func (s *Shard) describe(id string, version int16, asOf int64) kmsg.DescribeGroupsResponseGroup {
	d := kmsg.NewDescribeGroupsResponseGroup()
	d.Group = id
	known, err := s.ofKind(id, classic, asOf)
	g, ok := known.(*classicGroup)
	if !ok {
		d.State = string(stateDead)
		if version >= describeKnowsMissingGroups {
			d.ErrorCode, d.ErrorMessage = errorCode(err), new(err.Error())
		}
		return d
	}
	d.State, d.ProtocolType = string(g.current), g.protocolType
	stable := g.in(stateStable)
	if stable {
		d.Protocol = orEmpty(g.protocolName)
	}
	for _, m := range g.all() {
		a := kmsg.NewDescribeGroupsResponseGroupMember()
		a.MemberID, a.InstanceID, a.ClientID, a.ClientHost, a.MemberAssignment = m.id, m.instanceID, m.clientID, m.clientHost, m.assignment
		if stable {
			a.ProtocolMetadata = m.metadata(d.Protocol)
		}
		d.Members = append(d.Members, a)
	}
	return d
}
