// Package spelling finds the name that a mistyped word stands for.
package spelling

// Nearest returns the names that a word spells with the fewest typos. It allows one typo for every three letters, and three at most.
func Nearest(word string, names []string) (nearest []string) {
	typos := min(len(word)/3, 3)
	for _, name := range names {
		if len(word) > len(name)+typos || len(name) > len(word)+typos {
			continue
		}
		switch distance := editDistance(word, name); {
		case distance < typos:
			typos = distance
			nearest = []string{name}
		case distance == typos:
			nearest = append(nearest, name)
		}
	}
	return nearest
}

// IsClose reports whether a word spells a name with at most one typo.
func IsClose(word, name string) bool { return editDistance(word, name) <= 1 }

// editDistance is the number of letters to insert, delete, replace or swap with a neighbour to turn a into b.
func editDistance(a, b string) int {
	d := make([][]int, len(a)+1)
	for i := range d {
		d[i] = make([]int, len(b)+1)
		for j := range d[i] {
			switch {
			case i == 0 || j == 0:
				d[i][j] = i + j
			case a[i-1] == b[j-1]:
				d[i][j] = d[i-1][j-1]
			case i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1]:
				d[i][j] = 1 + min(d[i-2][j-2], d[i-1][j], d[i][j-1])
			default:
				d[i][j] = 1 + min(d[i-1][j-1], d[i-1][j], d[i][j-1])
			}
		}
	}
	return d[len(a)][len(b)]
}
