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

// escapedSecret matches a secret in which a program escaped any of the characters.
type escapedSecret struct {
	part string // the longest piece that no program escapes; only text that contains this piece is searched
	re   func() *regexp.Regexp
}

// newSecrets prepares the masking of some secrets: as they are, and in hex, Go, JSON, base64 and escaped forms. It ignores a secret
// that is too short to be masked.
func newSecrets(values []config.Secret) (s secrets) {
	withoutQuotes := func(quotedText string) string { return quotedText[1 : len(quotedText)-1] }

	for _, value := range slices.SortedFunc(slices.Values(values), longestFirst) {
		secret := value.Reveal()
		if len(secret) < config.Maskable {
			continue
		}

		inJSON, _ := json.Marshal(secret) // Encoding a string can't fail.
		s.literal = append(s.literal, secret, hex.EncodeToString([]byte(secret)))
		s.literal = append(s.literal, withoutQuotes(strconv.Quote(secret)), withoutQuotes(string(inJSON)))
		s.literal = append(s.literal, base64Forms(secret)...)

		// escaped.part is the longest piece of only letters and digits. If that is the whole secret, nothing in it can be escaped.
		escaped := newEscapedSecret(secret)
		if hasEscapableChar := escaped.part != secret; hasEscapableChar {
			s.escaped = append(s.escaped, escaped)
		}
	}

	slices.SortFunc(s.literal, longestFirst)
	s.literal = slices.Compact(s.literal)
	return s
}

// longestFirst orders secrets by falling length, so that a secret that contains another secret is masked whole.
func longestFirst[S ~string](a, b S) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) }

// newEscapedSecret returns a matcher for a secret in which any character may be escaped, as & is in %26 or &amp;. Its field part is the
// longest piece that no program escapes, for a cheap test before the search. Its expression is compiled on first use.
func newEscapedSecret(secret string) (escaped escapedSecret) {
	for part := range strings.FieldsFuncSeq(secret, escapable) {
		if len(part) > len(escaped.part) {
			escaped.part = part
		}
	}

	escaped.re = sync.OnceValue(func() *regexp.Regexp {
		var b strings.Builder
		for rest := secret; rest != ""; {
			_, size := utf8.DecodeRuneInString(rest)
			b.WriteString(escapedForms(rest[:size]))
			rest = rest[size:]
		}
		return regexp.MustCompile(b.String())
	})

	return escaped
}

// escapable reports whether programs may escape a character. They leave ASCII letters and digits as they are.
func escapable(r rune) bool {
	isASCII := r < utf8.RuneSelf
	isLetterOrDigit := unicode.IsLetter(r) || unicode.IsDigit(r)
	return !isASCII || !isLetterOrDigit
}

// escapedForms returns an expression that matches one character as JSON, URLs, HTML, SQL and shells write it.
func escapedForms(char string) string {
	r, _ := utf8.DecodeRuneInString(char)
	if !escapable(r) {
		return char
	}

	forms := []string{
		regexp.QuoteMeta(string(r)),                    // the character itself
		regexp.QuoteMeta(html.EscapeString(string(r))), // HTML, as Go writes it
		fmt.Sprintf(`u(?i:%04x)`, r),                   // JSON's \u0026, whose backslash is matched below
		fmt.Sprintf(`&#0*(?:%d|(?i:x0*%x));`, r, r),    // HTML's numeric references
	}

	switch r {
	case ' ':
		forms = append(forms, `\+`)
	case '"':
		forms = append(forms, "&quot;", `""`)
	case '\'':
		forms = append(forms, "&apos;", `''`, `'\\''`, `'"'"'`)
	}

	slices.SortFunc(forms, longestFirst) // The mask has to cover all of an escape at the end of a secret.

	inURL := ""
	for _, c := range []byte(char) {
		inURL += fmt.Sprintf("%%%02x", c)
	}

	// Any number of backslashes may stand before a form, because a text may be escaped several times.
	return `(?:(?i:` + inURL + `)|\\*(?:` + strings.Join(forms, "|") + `))`
}

// base64Forms returns how a value appears inside a longer base64 text. There is one form for each of the three offsets at which
// the value can start in a group of bytes.
func base64Forms(secret string) []string {
	const groupBytes = 3 // base64 encodes three bytes at a time.

	var forms []string
	for _, encoding := range []*base64.Encoding{base64.RawStdEncoding, base64.RawURLEncoding} {
		for offset := range groupBytes {
			encoded := encoding.EncodeToString([]byte(strings.Repeat("x", offset) + secret))

			start := 0
			if offset > 0 {
				start = offset + 1 // Skip the characters that also depend on the bytes before the value.
			}
			end := len(encoded)
			if (offset+len(secret))%groupBytes != 0 {
				end-- // Skip the last character, which also depends on the bytes after the value.
			}

			if end-start >= config.Maskable {
				forms = append(forms, encoded[start:end])
			}
		}
	}

	return forms
}

// mask masks known secrets and whatever looks like a secret, in whole lines. If the lines are one part of a longer text, multiline
// carries the state from part to part.
func (s secrets) mask(multiline *multilineSecrets, text string) string {
	text = multiline.mask(text)
	text = s.maskKnown(text)
	return maskPatterns(text)
}

// maskKnown masks only the secrets of the config.
func (s secrets) maskKnown(text string) string {
	for _, literal := range s.literal {
		text = strings.ReplaceAll(text, literal, placeholder)
	}
	for _, escaped := range s.escaped {
		if strings.Contains(text, escaped.part) {
			text = escaped.re().ReplaceAllLiteralString(text, placeholder)
		}
	}
	return text
}
