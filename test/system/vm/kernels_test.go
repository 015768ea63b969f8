//go:build vm

package vm

import (
	"fmt"
	"strings"
	"testing"
)

// outdateKernel makes the kernel $old the third newest, because apt keeps two. An empty package stands for the second. A host loses
// its old kernels only when it gets an update, so the script also offers one, of the package filler.
const outdateKernel = `mkdir -p /srv/local/tree/DEBIAN; cd /srv/local
build() {
	printf 'Package: %s\nVersion: %s\nArchitecture: amd64\nMaintainer: Nobody\nDescription: empty\n' "$1" "$2" >tree/DEBIAN/control
	dpkg-deb -Znone -b tree "$3"
}
build "linux-image-${old%-cloud-amd64}.1-cloud-amd64" "$(dpkg-query -W -f '${Version}' linux-image-$old).1" kernel.deb
build filler 1 old.deb
build filler 2 new.deb
dpkg --install kernel.deb old.deb
{
	dpkg-deb -f new.deb
	printf 'Filename: ./new.deb\nSize: %s\nSHA256: %s\n' "$(stat -c %s new.deb)" "$(sha256sum <new.deb | cut -d ' ' -f 1)"
} >Packages
echo 'deb [trusted=yes] copy:/srv/local ./' >/etc/apt/sources.list.d/local.list`

func (s site) removeOldKernel(t *testing.T) {
	s.web1.run(t, "old="+s.oldKernel+"\n"+outdateKernel)
	traces := func(release string) string {
		return fmt.Sprintf(`k=%s; { ls -d /boot/vmlinuz-$k /boot/initrd.img-$k /lib/modules/$k /var/lib/dpkg/info/linux-image-$k.list ||:
			grep -l vmlinuz-$k /boot/grub/grub.cfg ||:; } 2>/dev/null | wc -l`, release)
	}
	s.web1.prints(t, traces(s.oldKernel), "5")

	named := "the old kernel " + s.oldKernel + " from web1"
	s.say(t, "os patch filler --node web1").approve(t, "removes "+named).ends(t, "succeeded", "Removed "+named)

	s.web1.prints(t, traces(s.oldKernel), "0")
	s.web1.prints(t, traces(s.newKernel), "5")
	s.web1.prints(t, "dpkg --audit", "")
	s.web1.hasBooted(t, 2, s.newKernel)
	if log := s.run(t, "alsbot audit export"); !strings.Contains(log, "on web1: linux-image-"+s.oldKernel) {
		t.Error("the audit log doesn't name the removed kernel")
	}
}
