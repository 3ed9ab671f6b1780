// Package watch follows the requests of one run of a program.
//
// The run shows each request to its [Watch] before a broker gets it, and each response afterwards. From these, the watch
// keeps four things up to date:
//
//   - The [Trace] counts the records of each partition and the requests to coordinators. These are the points at which an
//     accident can begin. It also has the offsets from which the program fetches.
//   - [Watch.Quiet] is the time since the program last made progress: a write, a new commit, or a fetch from a new
//     offset. Heartbeats and empty polls do not count as progress.
//   - [Events] are the sends, deliveries and commits in the order of time. The judge explains a lost record by them.
//   - A [Milestone] is the time at which a consumer first did something, such as its first commit.
//
// The watch only takes notes. It sends no request, and it delays none.
package watch
