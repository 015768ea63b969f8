// Package spelling measures how different two words are, so that alsbot can suggest the word that somebody has mistyped.
package spelling

// SwapCost is the number of edits that two swapped neighbouring letters count as.
type SwapCost int

// Commands count "stauts" as one edit away from "status". Keys of the config count it as two.
const (
	SwapIsOneEdit  SwapCost = 1
	SwapIsTwoEdits SwapCost = 2
)

// Distance returns the number of edits that turn a into b. An edit adds, drops or changes one byte. The time grows with
// len(a)*len(b), so callers limit the length of what people type.
func Distance(a, b string, swap SwapCost) int {
	// These are the last three rows of the table of distances between the prefixes of a and those of b.
	older := make([]int, len(b)+1)
	previous := make([]int, len(b)+1)
	current := make([]int, len(b)+1)
	for j := range previous {
		previous[j] = j
	}
	for i := 1; i <= len(a); i++ {
		current[0] = i
		for j := 1; j <= len(b); j++ {
			change := 1
			if a[i-1] == b[j-1] {
				change = 0
			}
			current[j] = min(previous[j]+1, current[j-1]+1, previous[j-1]+change)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				current[j] = min(current[j], older[j-2]+int(swap))
			}
		}
		spare := older
		older = previous
		previous = current
		current = spare
	}
	return previous[len(b)]
}
