// Package command holds no code. Its folders are what only the command minikafka uses: control has the commands for a running
// cluster, console is the web page, reportcard grades a client library, demo shows the classic losses, and
// fixtures, serverconfig and properties read the user's files.
//
// They may import the root package and all that it imports. Only cmd and tests may import them, so that a user's test does not have to build them.
package command
