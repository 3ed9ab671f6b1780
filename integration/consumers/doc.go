// Package consumers tests that the accident redelivery fails a consumer that counts a record twice, and passes one that
// remembers its ids. Each client library runs over TCP, with its default settings, in the explored test of its language.
package consumers
