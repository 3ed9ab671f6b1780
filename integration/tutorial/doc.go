// Package tutorial tests docs/TUTORIAL.md: it runs the commands of that page, with the edits that a reader makes.
// It does the same for the mistake that docs/GO.md suggests for a consumer.
package tutorial
