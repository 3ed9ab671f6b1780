// Package shapes checks that the verdict of a strict test does not depend on how the test is written.
//
// It combines the shapes of real tests (shapes.go) with the mistakes of a producer (shop.go). Without a mistake, a test
// passes and prints only its gaps. With a mistake it fails with the matching kind. Only if its own sends cannot show that
// mistake may it pass, and it must then name the gap.
//
// The package's own test runs a sample with franz-go. The module integration runs all combinations with three libraries.
package shapes
