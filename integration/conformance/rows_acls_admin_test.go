package conformance_test

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// aclAdminRows are about changing the cluster, and about ACLs themselves.
func aclAdminRows() []row {
	return slices.Concat(aclRequestRows(), aclEntryRows(), []row{
		{id: "L28", title: "creating a topic needs a right to its name, or to the cluster; its configs are shown to who may see them", run: func(e *env) {
			name := e.freshName()
			create := func(name string) (got kmsg.CreateTopicsResponseTopic) {
				e.asAlice(func() { got = e.createTopic(name) })
				return got
			}
			check(e, "without it", code(create(name).ErrorCode), topicDenied)
			e.give(prefixed(allowing(toCreate, ofTopics, name)))
			got := create(name)
			check(e, "with it", code(got.ErrorCode), none)
			check(e, "error for the configs", code(got.ConfigErrorCode), topicDenied)
			check(e, "partitions", got.NumPartitions, -1)
			check(e, "replicas", got.ReplicationFactor, -1)
			check(e, "configs", len(got.Configs), 0)
			e.give(allowing(kmsg.ACLOperationDescribeConfigs, ofTopics, name+"2"))
			got = create(name + "2")
			check(e, "error for visible configs", code(got.ConfigErrorCode), none)
			check(e, "partitions of a visible topic", got.NumPartitions, 1)
		}},
		{id: "L29", title: "deleting a topic by its id hides its name from who may not describe it", run: func(e *env) {
			t := e.topic()
			remove := func() (got kmsg.DeleteTopicsResponseTopic) {
				req := request(kmsg.NewPtrDeleteTopicsRequest(), 6)
				req.TimeoutMillis = 30_000
				req.Topics = []kmsg.DeleteTopicsRequestTopic{{TopicID: t.id}}
				e.asAlice(func() { got = ask[*kmsg.DeleteTopicsResponse](e, e.A, req).Topics[0] })
				return got
			}
			got := remove()
			check(e, "response", code(got.ErrorCode), topicDenied)
			check(e, "is the name hidden", got.Topic == nil, true)
			e.give(ofTopic(toDelete, t))
			check(e, "answer with the right to delete", code(remove().ErrorCode), none)
		}},
		{id: "L30", title: "who may alter configs may see them", run: func(e *env) {
			t := e.topic()
			e.give(ofTopic(kmsg.ACLOperationAlterConfigs, t))
			e.asAlice(func() {
				req := request(kmsg.NewPtrDescribeConfigsRequest(), 4)
				req.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: t.name}}
				check(e, "seeing them", code(ask[*kmsg.DescribeConfigsResponse](e, e.A, req).Resources[0].ErrorCode), none)
				value := "1000"
				check(e, "altering them", e.alterConfig(t, "retention.ms", &value, kmsg.IncrementalAlterConfigOpSet), none)
				check(e, "altering a broker's", e.alterResource(e.A, kmsg.ConfigResourceTypeBroker, "", "log.retention.ms", &value, kmsg.IncrementalAlterConfigOpSet), clusterDenied)
			})
		}},
		{id: "L31", title: "responses name the operations that the client may use, if it asks", run: func(e *env) {
			t := e.topic()
			e.give(ofTopic(toRead, t), ofTopic(toAlter, t))
			e.asAlice(func() {
				req := request(kmsg.NewPtrMetadataRequest(), 9)
				req.Topics = []kmsg.MetadataRequestTopic{{Topic: &t.name}}
				req.IncludeTopicAuthorizedOperations, req.IncludeClusterAuthorizedOperations = true, true
				got := ask[*kmsg.MetadataResponse](e, e.A, req)
				check(e, "of the topic", got.Topics[0].AuthorizedOperations, 1<<toRead|1<<toAlter|1<<toDescribe)
				check(e, "of the cluster", got.AuthorizedOperations, 0)
			})
		}},
	})
}

// aclRequestRows are about the requests for ACLs.
func aclRequestRows() []row {
	return []row{
		{id: "L32", title: "CreateAcls refuses unusable names one by one; if one ACL is for any operation, none is created", run: func(e *env) {
			good := allowing(toRead, ofTopics, e.freshName())
			nameless, cluster, anyKind := good, good, good
			nameless.ResourceName, cluster.ResourceType, anyKind.Operation = "", kmsg.ACLResourceTypeCluster, kmsg.ACLOperationAny
			check(e, "answers", text(e.createACLs(nameless, good, cluster)), text([]code{invalidRequest, none, invalidRequest}))
			e.take(good)
			check(e, "answers with any operation", text(e.createACLs(good, anyKind)), text([]code{unknownServerError, unknownServerError}))
			check(e, "created ACLs", len(e.deleteACLs(good).MatchingACLs), 0)
		}},
		{id: "L33", title: "DescribeAcls finds ACLs by name, by principal, and those that apply to a topic", run: func(e *env) {
			t := e.topic()
			literal, prefix, deny := ofTopic(toRead, t), prefixed(ofTopic(toWrite, t)), denying(ofTopic(toDelete, t))
			prefix.ResourceName, deny.Principal = t.name[:len(t.name)-1], "User:bob"
			e.give(literal, prefix, deny)
			find := func(what string, change func(q *kmsg.DescribeACLsRequest), want ...acl) {
				q := everyACL()
				q.ResourceType, q.ResourceName = ofTopics, &t.name
				change(q)
				found, err := e.tryACLs(e.A, q)
				if err != nil {
					e.fatalf("%s: %v", what, err)
				}
				for _, a := range []acl{literal, prefix, deny} {
					isWanted := slices.ContainsFunc(want, func(w acl) bool { return text(w) == text(a) })
					check(e, what+": is there "+text(a), slices.Contains(found, text(a)), isWanted)
				}
			}
			find("by name", func(*kmsg.DescribeACLsRequest) {}, literal, deny)
			find("that apply", func(q *kmsg.DescribeACLsRequest) { q.ResourcePatternType = kmsg.ACLResourcePatternTypeMatch }, literal, prefix, deny)
			find("with a prefix", func(q *kmsg.DescribeACLsRequest) {
				q.ResourcePatternType, q.ResourceName = kmsg.ACLResourcePatternTypePrefixed, nil
			}, prefix)
			find("of a user", func(q *kmsg.DescribeACLsRequest) { q.Principal = &deny.Principal }, deny)
			find("that deny", func(q *kmsg.DescribeACLsRequest) { q.PermissionType = kmsg.ACLPermissionTypeDeny }, deny)
			find("for an operation", func(q *kmsg.DescribeACLsRequest) { q.Operation = toRead }, literal)
		}},
		{id: "L34", title: "an ACL that is created twice is there once, and deleted once", run: func(e *env) {
			a := allowing(toRead, ofTopics, e.freshName())
			e.give(a, a)
			check(e, "deleted", len(e.deleteACLs(a).MatchingACLs), 1)
			check(e, "deleted again", len(e.deleteACLs(a).MatchingACLs), 0)
		}},
		{id: "L35", title: "ACLs and quotas need rights to the cluster: CLUSTER_AUTHORIZATION_FAILED", run: func(e *env) {
			e.asAlice(func() {
				check(e, "listing ACLs", code(ask[*kmsg.DescribeACLsResponse](e, e.A, everyACL()).ErrorCode), clusterDenied)
				check(e, "creating ACLs", e.createACLs(allowing(toRead, ofTopics, "x"))[0], clusterDenied)
				check(e, "deleting ACLs", code(e.deleteACLs(allowing(toRead, ofTopics, "x")).ErrorCode), clusterDenied)
				check(e, "listing quotas", code(ask[*kmsg.DescribeClientQuotasResponse](e, e.A, request(kmsg.NewPtrDescribeClientQuotasRequest(), 1)).ErrorCode), clusterDenied)
				check(e, "changing quotas", e.limit(quota{client: "x"}, "producer_byte_rate", 1), clusterDenied)
			})
		}},
		{id: "L36", title: "creating and seeing the delegation tokens of another user need rights to that user", run: func(e *env) {
			alice, user, name := e.login("SASL", "alice"), "User", e.freshName()
			create := func() code {
				q := request(kmsg.NewPtrCreateDelegationTokenRequest(), 3)
				q.OwnerPrincipalType, q.OwnerPrincipalName, q.MaxLifetimeMillis = &user, &name, -1
				return code(request1[*kmsg.CreateDelegationTokenResponse](e, alice, q).ErrorCode)
			}
			sees := func() bool {
				return slices.ContainsFunc(e.describeTokens(alice).TokenDetails, func(d kmsg.DescribeDelegationTokenResponseTokenDetail) bool { return d.PrincipalName == name })
			}
			check(e, "creating without it", create(), delegationDenied)
			right := allowing(kmsg.ACLOperationCreateTokens, kmsg.ACLResourceTypeUser, "User:"+name)
			e.give(right)
			check(e, "creating with it", create(), none)
			check(e, "does alice see it", sees(), false)
			right.Operation = kmsg.ACLOperationDescribeTokens
			e.give(right)
			e.wait("the token", func() error { return is("does alice see it", sees(), true) })
		}},
	}
}

// aclEntryRows are about the principals and hosts that an ACL may have.
func aclEntryRows() []row {
	return []row{
		{id: "L38", title: "CreateAcls refuses a principal without a type, and creates the other ACLs of the request", run: func(e *env) {
			for principal, want := range map[string]code{
				"alice": invalidRequest, "*": invalidRequest, "": invalidRequest, "Group:a:b": none, "User:": none, ":": none,
			} {
				a := allowing(toRead, ofTopics, e.freshName())
				a.Principal = principal
				e.checkCreation("the principal "+principal, a, want)
			}
		}},
		{id: "L39", title: "CreateAcls refuses an empty host, and a host with a slash that is not a subnet", run: func(e *env) {
			for want, hosts := range map[code][]string{
				none:           {"any name", "10.1.2.3/32", "10.1.2.3/0", "010.001.2.3/08", "fd00::/128", "[fd00::]/064"},
				invalidRequest: {"", "/10.1.2.3", "10.1.2.3/33", "10.1.2/8", "256.0.0.0/8", "10.0.0.0/008", "fd00::/129", "::ffff:10.0.0.0/104"},
			} {
				for _, host := range hosts {
					e.checkCreation("the host "+host, fromHost(host, allowing(toRead, ofTopics, e.freshName())), want)
				}
			}
		}},
	}
}

// checkCreation creates an ACL together with a valid one, checks which of them were stored, and deletes both.
func (e *env) checkCreation(what string, a acl, want code) {
	valid := allowing(toWrite, ofTopics, a.ResourceName)
	check(e, "responses for "+what, text(e.createACLs(a, valid)), text([]code{want, none}))
	check(e, "was the ACL stored for "+what, len(e.deleteACLs(a).MatchingACLs) > 0, want == none)
	check(e, "valid ACLs beside "+what, len(e.deleteACLs(valid).MatchingACLs), 1)
}
