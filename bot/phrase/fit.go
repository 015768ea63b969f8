package phrase

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"alsbot/internal/text/prose"
)

// This file makes text fit into its room: it divides the room, abbreviates lists and cuts long text.

// AbbreviateList joins items in at most max code points. If they don't fit, it gives their number and the first few. noun follows
// the number if it is a single word in the plural.
func AbbreviateList(items []string, noun string, max int) string {
	whole := strings.Join(items, ", ")
	if utf8.RuneCountInString(whole) <= max {
		return whole
	}
	if len(items) == 1 {
		return Shorten(whole, max)
	}

	s := fmt.Sprint(len(items))
	if !strings.ContainsAny(noun, " ,") && strings.HasSuffix(noun, "s") {
		s += " " + noun
	}

	for i, item := range items {
		between := ", "
		if i == 0 {
			between = ", of which "
		}
		if utf8.RuneCountInString(s+between+item) > max-3 {
			break
		}
		s += between + item
	}

	if strings.Contains(s, ", of which ") {
		s += ", …"
	}
	return Shorten(s, max)
}

// TotalLength returns the number of code points in lines, with one newline for each.
func TotalLength(lines []string) (n int) {
	for _, l := range lines {
		n += utf8.RuneCountInString(l) + 1
	}
	return n
}

// DivideSpace divides room fairly among parts with these needs. A part that needs less than its share leaves the rest to the others.
func DivideSpace(needs []int, space int) []int {
	order := make([]int, len(needs))
	share := make([]int, len(needs))
	for i := range order {
		order[i] = i
	}

	slices.SortStableFunc(order, func(a, b int) int { return needs[a] - needs[b] })
	for k, i := range order {
		share[i] = min(needs[i], max(space, 0)/(len(order)-k))
		space -= share[i]
	}

	return share
}

// Cut shortens a text to at most max code points, at the end of a line if
// possible, and says how much it left out.
func Cut(s string, max int) string {
	if utf8.RuneCountInString(s) <= max {
		return s
	}
	const space = 40 // is kept free for the omission note
	keep := FirstRunes(s, max-space)
	if i := strings.LastIndexByte(keep, '\n'); i > len(keep)/2 {
		keep = keep[:i]
	}
	return keep + "\n" + OmissionNote(s[len(keep):])
}

// CutStart is like Cut, but keeps the end of the text.
func CutStart(s string, max int) string {
	n := utf8.RuneCountInString(s)
	if n <= max {
		return s
	}

	const space = 40
	keep := s[len(FirstRunes(s, n-max+space)):]
	goesOn := ""
	if i := strings.IndexByte(keep, '\n'); i >= 0 && i < len(keep)/2 {
		keep = keep[i+1:]
	} else {
		goesOn = "…" // Mark the rest of a cut line, so that it can't pass for a whole line.
	}

	return OmissionNote(s[:len(s)-len(keep)]) + "\n" + goesOn + keep
}

// Shorten cuts a line to at most max code points, and marks the cut with an ellipsis.
func Shorten(s string, max int) string {
	if utf8.RuneCountInString(s) <= max {
		return s
	}
	return FirstRunes(s, max-1) + "…"
}

// FirstRunes returns the first n code points of s.
func FirstRunes(s string, n int) string {
	if n <= 0 {
		return ""
	}
	for i := range s {
		if n == 0 {
			return s[:i]
		}
		n--
	}
	return s
}

// LastLines returns the last n lines of s.
func LastLines(s string, n int) string {
	s = strings.TrimRight(s, "\r\n")
	at := len(s)
	for range n {
		at = strings.LastIndexByte(s[:at], '\n')
		if at < 0 {
			return s
		}
	}
	return s[at+1:]
}

// OmissionNote says how much a cut has left out.
func OmissionNote(s string) string {
	if lines := strings.Count(strings.Trim(s, "\n"), "\n") + 1; lines > 1 {
		return fmt.Sprintf("[%d more lines, %s]", lines, prose.Size(int64(len(s))))
	}
	return fmt.Sprintf("[%s more]", prose.Size(int64(len(s))))
}
