package mask_test

import (
	"net/url"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"alsbot/internal/present/mask"
)

// FuzzMask puts a secret between any two texts. Neither a secret of the config nor the value of a secret's name is shown.
func FuzzMask(f *testing.F) {
	f.Add("curl https://ann:", "@example.com\n")
	f.Add("\x1b[1mstripeKey\x1b[0m => \"", "\"\r\n\t\u202e")
	f.Add("-----BEGIN OPENSSH PRIVATE KEY-----\n", "\n-----END OPENSSH PRIVATE KEY-----")
	f.Add(`{"db_password": "a\"b", "primary_key": 1, `, "PASSWORD_FILE=/run/x \xff")
	f.Add("\x1b]8;;https://example.com/?t=", "\x1b\\a link\x1b]8;;\x1b\\")
	f.Add("\x1b[", "")

	const unknownSecret = "Zq7hunter2Zq7"
	cleaner := mask.NewCleaner(secret)

	f.Fuzz(func(t *testing.T, before, after string) {
		if strings.Contains(before+after, unknownSecret) {
			return
		}

		for _, form := range []string{secret, url.QueryEscape(secret)} {
			text := before + form + after
			for _, shown := range []string{cleaner.Text(text), cleaner.Secrets(text), cleaner.Command(text)} {
				if strings.Contains(shown, form) {
					t.Errorf("%q is shown as %q", text, shown)
				}
			}
		}

		text := before + "\nSECRET_KEY_BASE=" + unknownSecret + "\n" + after
		shown := cleaner.Text(text)
		hasControl := strings.ContainsFunc(shown, func(r rune) bool { return r != '\n' && unicode.IsControl(r) })
		if strings.Contains(shown, unknownSecret) || hasControl || !utf8.ValidString(shown) {
			t.Errorf("%q is shown as %q", text, shown)
		}
	})
}

func TestALinkDoesNotShowItsLogin(t *testing.T) {
	const link = "\x1b]8;;https://ann:Zq7hunter2@example.com/\x1b\\the shop\x1b]8;;\x1b\\"
	if shown := mask.NewCleaner().Secrets(link); shown != "the shop" {
		t.Errorf("the link is shown as %q", shown)
	}
}
