// Package engine is the one inner side of a cluster, whichever engine runs it.
//
// Users see a cluster as an engine.Cluster, which can gain no methods: it is exported, so a new one would break their mocks.
// minikafka's own packages get everything else from the cluster's [Stage], with [Of]. A stage has two parts:
//
//   - The [Engine] is what each engine implements in its own way, and [Stage.Can] says what it is able to do.
//     [Node] is the same for brokers and controllers.
//   - The methods of the stage are written once for both engines: waits, faults of requests, the reading of
//     records, the notes of the timeline, the turns of accidents, and the checks at the end of a [Test].
//
// There are two ways to get the audit's report. [Test.Audit] is for a test that looks at it, and so decides for itself
// about its findings. [Test.Report] changes nothing.
//
// What minikafka's own packages may do with a cluster belongs here. The engines import this package, so it may import only base,
// audit, log, server/audit and server/faults. Its folders admin, topicconfig and txnwriter work on a whole cluster, and may import the engines.
// The folder typo may import internal/protocol/configs.
package engine
