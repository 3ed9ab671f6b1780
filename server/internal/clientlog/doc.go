// Package clientlog shows the user why a client is stuck. It describes requests and responses for the request log, and warns
// of unknown topics and of denials by ACLs.
//
// The warnings go to the broker's Logger, and not to its Refusals. A correct program can cause them, so they must stay out of
// the reports of explore and the report card, which quote the refusals.
package clientlog
