// Package supervisor runs a command for explore, as an orchestrator and its users would in production.
//
// A run of a [Command] has these steps (supervise.go):
//
//  1. --setup runs, the topics of --input are created, and the accident is armed.
//  2. An instance starts (instances.go). When its requests show that it is ready (workload.go), it gets its work: the
//     records of --input (input.go) and the calls of --drive (drive.go). The last of each are held back. Calls that
//     fail are repeated.
//  3. A monitor takes snapshots of the instance (monitor.go), from which package done decides when the last work is due,
//     and when a service has finished. Then it gets SIGTERM.
//  4. If an accident has ended the instance, or it has failed with work left, its sessions and transactions end, and the
//     next instance starts. While an accident is under way, only that accident starts instances.
//  5. If promised output is missing, a last restart shows whether the program has kept it (ending.go).
//  6. The cluster is repaired, and the run is observed (observe.go), checked with --check, and judged.
//
// If a run without faults shows nothing of the program's work, diagnose.go says which option is missing.
//
// Go tests do not link this package.
package supervisor
