package phrase

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"alsbot/internal/text/prose"
)

// This file makes text fit into its space: it divides the space, abbreviates lists and cuts long text.

// omissionNoteLength is how many code points a cut text keeps free for the note on what was left out.
const omissionNoteLength = 40

// AbbreviateList joins items in at most maxLength code points. If they don't fit, it gives their number and the first few, as in
// "12 nodes, of which a, b, …". noun follows the number if it is a single word in the plural.
func AbbreviateList(items []string, noun string, maxLength int) string {
	whole := strings.Join(items, ", ")
	if utf8.RuneCountInString(whole) <= maxLength {
		return whole
	}
	if len(items) == 1 {
		return Shorten(whole, maxLength)
	}

	text := fmt.Sprint(len(items))
	isPluralWord := !strings.ContainsAny(noun, " ,") && strings.HasSuffix(noun, "s")
	if isPluralWord {
		text += " " + noun
	}

	const ending = ", …"
	namesItems := false
	for i, item := range items {
		separator := ", "
		if i == 0 {
			separator = ", of which "
		}
		if utf8.RuneCountInString(text+separator+item+ending) > maxLength {
			break
		}
		text += separator + item
		namesItems = true
	}

	if namesItems {
		text += ending
	}
	return Shorten(text, maxLength)
}

// TotalLength returns the number of code points in lines, with one newline for each.
func TotalLength(lines []string) (n int) {
	for _, line := range lines {
		n += utf8.RuneCountInString(line) + 1
	}
	return n
}

// DivideSpace divides space fairly among parts, given how much each part needs, and returns the share of each. A part that needs less
// than an equal share leaves the rest to the others.
func DivideSpace(needs []int, space int) []int {
	// The parts with the smallest needs are served first, so that the others can use what those leave.
	order := make([]int, len(needs))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return needs[a] - needs[b] })

	shares := make([]int, len(needs))
	for served, part := range order {
		equalShare := max(space, 0) / (len(order) - served)
		shares[part] = min(needs[part], equalShare)
		space -= shares[part]
	}

	return shares
}

// Cut shortens a text to at most maxLength code points, and says how much it left out. It cuts at the end of a line, unless that would
// lose half of what fits.
func Cut(s string, maxLength int) string {
	if utf8.RuneCountInString(s) <= maxLength {
		return s
	}

	kept := FirstRunes(s, maxLength-omissionNoteLength)
	if lineEnd := strings.LastIndexByte(kept, '\n'); lineEnd > len(kept)/2 {
		kept = kept[:lineEnd]
	}
	return kept + "\n" + OmissionNote(s[len(kept):])
}

// CutStart shortens a text to at most maxLength code points by dropping its start. A first line says how much was left out.
func CutStart(s string, maxLength int) string {
	length := utf8.RuneCountInString(s)
	if length <= maxLength {
		return s
	}

	dropped := FirstRunes(s, length-maxLength+omissionNoteLength)
	kept := s[len(dropped):]

	// Begin with a whole line, unless that would lose half of what fits.
	continuationMark := ""
	if lineEnd := strings.IndexByte(kept, '\n'); lineEnd >= 0 && lineEnd < len(kept)/2 {
		kept = kept[lineEnd+1:]
	} else {
		continuationMark = "…" // Mark the rest of a cut line, so that it can't pass for a whole line.
	}

	return OmissionNote(s[:len(s)-len(kept)]) + "\n" + continuationMark + kept
}

// Shorten cuts a line to at most maxLength code points, and marks the cut with an ellipsis.
func Shorten(s string, maxLength int) string {
	if utf8.RuneCountInString(s) <= maxLength {
		return s
	}
	return FirstRunes(s, maxLength-1) + "…"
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
	lineBreak := len(s)
	for range n {
		lineBreak = strings.LastIndexByte(s[:lineBreak], '\n')
		if lineBreak < 0 {
			return s
		}
	}
	return s[lineBreak+1:]
}

// OmissionNote returns the note that stands for the text that a cut left out. It gives the size of that text, and the number of its
// lines if there are several.
func OmissionNote(omitted string) string {
	if lines := strings.Count(strings.Trim(omitted, "\n"), "\n") + 1; lines > 1 {
		return fmt.Sprintf("[%d more lines, %s]", lines, prose.Size(int64(len(omitted))))
	}
	return fmt.Sprintf("[%s more]", prose.Size(int64(len(omitted))))
}
