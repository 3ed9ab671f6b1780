// Package rows compares the final state in an output with that of the runs without faults.
//
// A row is a record whose contents matter, and not only its markers: a line of results, the last record of a key, or one of
// the several records of an item, such as its bill and its mail. Rows are compared as they are (cells.go), except for the
// columns that differ between the runs without faults (table.go).
//
// [Changes] are the rows that differ. Nothing here says what a change means. Package judge finds that out, by comparing the
// changes of a run with those of control runs. A [Variation] is a row that differs even without faults.
package rows
