// Package match compares an output of a program with the same output in runs without faults. It says which work is
// missing, repeated or late there. Whether that is a mistake is for package judge to say.
//
// Real output rarely repeats exactly, as it has random ids, times, serial numbers and batches. So [Learn] gives each
// record the best of three fingerprints that it has, and [Pattern.Compare] counts those fingerprints:
//
//  1. A marker is a word that only one call or input record has, such as "o-103" (markers.go).
//  2. A record without one is a work item by itself. If it has words of its own, these are its markers (markers.go).
//  3. Otherwise its fingerprint is its shape, which consists of the words that all runs have (shapes.go).
//
// A fingerprint must be equally frequent in all runs without faults.
//
// Fingerprints show that a record exists, but not that later work has changed it. Package rows compares that.
package match
