package visit

import (
	"strings"
	"testing"
	"unicode"
)

// FuzzVendors checks that each archive in the output of `apt-cache policy` gives at most one name, and that the names are printable.
func FuzzVendors(f *testing.F) {
	f.Add(" 500 https://download.docker.com/linux/debian bookworm/stable amd64 Packages\n" +
		"     release o=Docker,a=bookworm,l=Docker CE,c=stable,b=amd64\n     origin download.docker.com\n" +
		"     release v=12,o=Debian,a=stable\n     origin deb.debian.org\n")
	f.Add("     release c=\n     origin \x1b[31mapt.example.com\u202e\n")

	f.Fuzz(func(t *testing.T, policy string) {
		vendors := vendorsIn(policy)
		isUnprintable := strings.ContainsFunc(strings.Join(vendors, ""), func(r rune) bool { return !unicode.IsPrint(r) })
		if isUnprintable || len(vendors) > strings.Count(policy, " origin ") {
			t.Errorf("the vendors are %q", vendors)
		}
	})
}
