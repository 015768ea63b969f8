package mask

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"alsbot/internal/config"
)

// placeholder replaces a secret.
const placeholder = "••••••"

// secrets masks the secrets of the config, in all the encodings in which programs print them.
type secrets struct {
	literal []string // each secret as it is and in its encodings, the longest first
	escaped []escapedSecret
}

// escapedSecret matches a secret in which a program has escaped any of the characters.
type escapedSecret struct {
	part string // the longest piece that no program escapes; only text that contains this piece is searched
	re   func() *regexp.Regexp
}

func newSecrets(values []config.Secret) (s secrets) {
	for _, value := range slices.SortedFunc(slices.Values(values), longestFirst) {
		v := value.Reveal()
		if len(v) < config.Maskable {
			continue
		}

		s.literal = append(s.literal, v, hex.EncodeToString([]byte(v)))
		inJSON, _ := json.Marshal(v) // Encoding a string can't fail.
		for _, quoted := range []string{strconv.Quote(v), string(inJSON)} {
			s.literal = append(s.literal, quoted[1:len(quoted)-1])
		}

		s.literal = append(s.literal, base64Forms(v)...)
		if e := newEscapedSecret(v); e.part != v {
			s.escaped = append(s.escaped, e)
		}
	}

	slices.SortFunc(s.literal, longestFirst)
	s.literal = slices.Compact(s.literal)
	return s
}

// longestFirst orders secrets so that one that contains another is masked whole.
func longestFirst[S ~string](a, b S) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) }

func newEscapedSecret(v string) (e escapedSecret) {
	for part := range strings.FieldsFuncSeq(v, escapable) {
		if len(part) > len(e.part) {
			e.part = part
		}
	}

	e.re = sync.OnceValue(func() *regexp.Regexp {
		var b strings.Builder
		for rest := v; rest != ""; {
			_, n := utf8.DecodeRuneInString(rest)
			b.WriteString(escapedForms(rest[:n]))
			rest = rest[n:]
		}
		return regexp.MustCompile(b.String())
	})

	return e
}

// escapable reports whether programs may escape a character. They leave ASCII letters and digits as they are.
func escapable(r rune) bool { return r >= utf8.RuneSelf || !unicode.IsLetter(r) && !unicode.IsDigit(r) }

// escapedForms returns an expression that matches one character as JSON, URLs, HTML, SQL and shells write it.
func escapedForms(char string) string {
	r, _ := utf8.DecodeRuneInString(char)
	if !escapable(r) {
		return char
	}

	ways := []string{
		regexp.QuoteMeta(string(r)), regexp.QuoteMeta(html.EscapeString(string(r))),
		fmt.Sprintf(`u(?i:%04x)`, r), fmt.Sprintf(`&#0*(?:%d|(?i:x0*%x));`, r, r),
	}

	switch r {
	case ' ':
		ways = append(ways, `\+`)
	case '"':
		ways = append(ways, "&quot;", `""`)
	case '\'':
		ways = append(ways, "&apos;", `''`, `'\\''`, `'"'"'`)
	}

	slices.SortFunc(ways, longestFirst) // The mask has to cover all of an escape at the end of a secret.
	inURL := ""
	for _, c := range []byte(char) {
		inURL += fmt.Sprintf("%%%02x", c)
	}

	return `(?:(?i:` + inURL + `)|\\*(?:` + strings.Join(ways, "|") + `))`
}

// base64Forms returns how a value appears inside a longer base64 text. There is one form for each of the three offsets at which
// the value can start in a group of bytes.
func base64Forms(v string) []string {
	var forms []string
	for _, enc := range []*base64.Encoding{base64.RawStdEncoding, base64.RawURLEncoding} {
		for shift := range 3 {
			e := enc.EncodeToString([]byte(strings.Repeat("x", shift) + v))
			head := 0
			if shift > 0 {
				head = shift + 1 // Skip the characters that also depend on the bytes before the value.
			}

			tail := len(e)
			if (shift+len(v))%3 != 0 {
				tail-- // Skip the last character, which also depends on the bytes after the value.
			}
			if tail-head >= config.Maskable {
				forms = append(forms, e[head:tail])
			}
		}
	}

	return forms
}

// mask masks known secrets and whatever looks like a secret, in whole lines. If the lines are one part of a longer text, open
// carries the state from part to part.
func (s secrets) mask(open *multilineSecrets, text string) string {
	return maskPatterns(s.maskKnown(open.mask(text)))
}

// maskKnown masks only the secrets of the config.
func (s secrets) maskKnown(text string) string {
	for _, v := range s.literal {
		text = strings.ReplaceAll(text, v, placeholder)
	}
	for _, e := range s.escaped {
		if strings.Contains(text, e.part) {
			text = e.re().ReplaceAllLiteralString(text, placeholder)
		}
	}
	return text
}
