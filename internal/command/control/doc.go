// Package control executes the verbs of the command on a running cluster, and carries them over a socket.
package control
