package pairing

import (
	"crypto/rand"
	"crypto/subtle"
	"strings"
)

// A code has 8 of these letters, which makes 34 bits. Without vowels it spells no word, and without digits Slack can't take it
// for a phone number.
const (
	codeLetters = "bcdfghjkmnpqrstvwxz"
	codeLength  = 8
)

type code string

// newCode returns a random code. It draws random text, and keeps only the allowed letters, so that each letter is equally likely.
func newCode() code {
	var letters []rune
	for len(letters) < codeLength {
		for _, r := range strings.ToLower(rand.Text()) {
			if strings.ContainsRune(codeLetters, r) {
				letters = append(letters, r)
			}
		}
	}
	return code(letters[:codeLength])
}

// String returns the code as people see it, with a hyphen in the middle.
func (c code) String() string { return string(c[:codeLength/2] + "-" + c[codeLength/2:]) }

// matches reports whether a person typed this code. It ignores case and hyphens.
func (c code) matches(typed string) bool {
	normalized := strings.ToLower(strings.ReplaceAll(typed, "-", ""))
	return subtle.ConstantTimeCompare([]byte(c), []byte(normalized)) == 1
}
