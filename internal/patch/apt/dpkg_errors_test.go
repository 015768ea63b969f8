package apt

import (
	"strings"
	"testing"
)

func TestDpkgsErrorsNameTheCulprit(t *testing.T) {
	const archive, script = "dpkg: error processing archive ", "\n subprocess returned error exit status 1\n"
	for output, want := range map[string]string{
		archive + "/tmp/apt-dpkg-install-Ab12Cd/03-forge_2_all.deb (--unpack):" + script:                      "forge",
		archive + "/var/cache/apt/archives/389-ds_1%3a2_amd64.deb (--unpack):" + script:                       "389-ds",
		archive + "/tmp/apt-dpkg-install-Ab12Cd/0-389-ds_2_all.deb (--unpack):" + script:                      "389-ds",
		"dpkg: error processing package libshop:amd64 (--configure):" + script:                                "libshop",
		"dpkg: error processing shop (--configure):" + script:                                                 "shop",
		"dpkg: error processing package plugin (--configure):\n dependency problems - leaving unconfigured\n": "",
		archive + "/tmp/big_2_all.deb (--unpack):\n cannot copy extracted data: (No space left on device)\n":  "",
	} {
		if got := strings.Join(NamedByDpkg([]byte(output)), " "); got != want {
			t.Errorf("%q names %q, want %q", output, got, want)
		}
	}
}
