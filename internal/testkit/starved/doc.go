// Package starved has tests that run clusters without faults on a processor that has no time for them. No
// leader and no ISR may change, and no client may get an error.
//
// By default, only a process is stopped for longer than all short timeouts, which costs no processor time. The other
// tests disturb their neighbours, so they need the flag -starve: make starve-cpu.
package starved
