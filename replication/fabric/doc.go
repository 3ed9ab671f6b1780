// Package fabric is the part of minikafka's implementation that simulates the network between the nodes of a
// cluster. It carries typed messages from node to node, and each link has its own faults. Nodes reach each other
// in no other way. The package knows nothing of the messages.
//
// A message to a node that is down, paused or cut off waits until the node can be reached
// or the sender stops waiting. A call runs the receiver's handler on the caller's
// goroutine, so that a round trip switches no goroutines.
package fabric
