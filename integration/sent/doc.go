// Package sent compares the findings of Sent with the books of real producers in chaos: what each send has returned, and
// what a consumer decodes from the topic. They must agree exactly. "make audit-vs-clients" runs many seeds.
package sent
