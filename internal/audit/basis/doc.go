// Package basis has what the texts of a report are made from, so that no judge needs to read those texts.
package basis
