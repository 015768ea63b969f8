package als

import (
	"slices"
	"unicode"
)

// withoutBold removes the stars of bold text: those before a word, together with as many after the same word or a
// later one. A star before the first word needs no partner, because no command begins with a wildcard. Every other
// star stays, so that dea* is refused and not read as dea.
func withoutBold(text string) string {
	const removed = -1
	runes := []rune(text)
	var open []int // where the stars are that no star has closed yet
	for n, w := range wordSpans(runes) {
		first, last := w[0], w[1]-1
		var before []int
		for ; first <= last && (runes[first] == '*' || runes[first] == '`'); first++ {
			if runes[first] == '*' {
				before = append(before, first)
			}
		}
		if first > last { // the word has only marks
			continue
		}
		for _, i := range before {
			if open = append(open, i); n == 0 {
				runes[i] = removed
			}
		}
		for ; runes[last] == '*' || runes[last] == '`'; last-- {
			if top := len(open) - 1; runes[last] == '*' && top >= 0 {
				runes[last], runes[open[top]], open = removed, removed, open[:top]
			}
		}
	}
	return string(slices.DeleteFunc(runes, func(r rune) bool { return r == removed }))
}

// wordSpans returns where each word begins and ends, with its quotation marks.
func wordSpans(runes []rune) (spans [][2]int) {
	quotes, inWord := "", false
	for i, r := range runes {
		if kind := quotesOf(r); kind == quotes {
			quotes = ""
		} else if quotes == "" {
			quotes = kind
		}
		blank := quotes == "" && unicode.IsSpace(r)
		if !blank && !inWord {
			spans = append(spans, [2]int{i, i})
		}
		if inWord = !blank; inWord {
			spans[len(spans)-1][1] = i + 1
		}
	}
	return spans
}
