package visit

import (
	"slices"
	"testing"
)

func TestOnlyArchivesOfOthersThanTheDistributionAreVendors(t *testing.T) {
	const policy = `Package files:
 100 /var/lib/dpkg/status
     release a=now
 500 https://download.docker.com/linux/debian bookworm/stable amd64 Packages
     release o=Docker,a=bookworm,l=Docker CE,c=stable,b=amd64
     origin download.docker.com
 500 https://apt.example.com ./ Packages
     release c=
     origin apt.example.com
 100 http://deb.debian.org/debian bookworm-backports/main amd64 Packages
     release o=Debian Backports,a=oldstable-backports,n=bookworm-backports,l=Debian Backports,c=main,b=amd64
     origin deb.debian.org
 510 https://esm.ubuntu.com/infra/ubuntu noble-infra-security/main amd64 Packages
     release v=24.04,o=UbuntuESM,a=noble-infra-security,n=noble,l=Ubuntu,c=main,b=amd64
     origin esm.ubuntu.com
Pinned packages:
`
	if got := vendorsIn(policy); !slices.Equal(got, []string{"Docker", "apt.example.com"}) {
		t.Error(got)
	}
}
