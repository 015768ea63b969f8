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

func (c code) String() string { return string(c[:codeLength/2] + "-" + c[codeLength/2:]) }

// matches ignores case and the hyphen.
func (c code) matches(typed string) bool {
	return subtle.ConstantTimeCompare([]byte(c), []byte(strings.ToLower(strings.ReplaceAll(typed, "-", "")))) == 1
}
