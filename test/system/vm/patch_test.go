//go:build vm

// Package vm tests alsbot's deb on real Debian machines under qemu, with Debian's own updates. `make test-vm` runs it.
//
// The first run builds the guests' disk, and keeps it in ~/.cache/alsbot-tests/vm. Remove that folder to get newer updates.
package vm

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// site is the cluster @web with its alsbot. alsbot has a third guest, so that no reboot of a host ends it.
type site struct {
	bot
	web1, web2 *guest
	oldKernel  string
	newKernel  string
	// newestCVE has an ID that only the waiting update of a source names.
	newestCVE map[string]string
}

// Each part begins where the part before has ended, because a boot takes minutes under emulation.
func TestRealMachinesArePatched(t *testing.T) {
	l := newLab(t)
	s := site{web1: l.start(t, "web1"), web2: l.start(t, "web2"), newestCVE: map[string]string{}}
	own := l.start(t, "alsbot", s.web1, s.web2)
	for _, g := range []*guest{own, s.web1, s.web2} {
		g.awaitBoot(t)
	}
	s.bot = install(t, own, debianPackage(t), s.web1, s.web2)
	defer s.explain(t)

	s.oldKernel = s.web1.run(t, "uname -r")
	s.newKernel = s.web1.run(t, `apt-get -qq update
		apt-cache depends linux-image-cloud-amd64 | sed -n 's/^ *Depends: linux-image-//p'`)
	if s.newKernel == "" || s.newKernel == s.oldKernel {
		t.Fatalf("the guests run the kernel %s, and are offered %q", s.oldKernel, s.newKernel)
	}

	_ = t.Run("Debian's changelogs say what is waiting", s.readChangelogs) &&
		t.Run("a new OpenSSL runs without a reboot", s.patchLibrary) &&
		t.Run("a new kernel runs although alsbot is killed during dpkg", s.patchKernel) &&
		t.Run("the fixes run, and the auditor finds them", s.findFixes) &&
		t.Run("a reboot into a pinned kernel is not repeated", s.pinKernel) &&
		t.Run("an old kernel is purged", s.removeOldKernel)
}

// newIDs prints the IDs in the changelog of the package $new that the installed package $old lacks. It shares
// nothing with alsbot's scripts.
const newIDs = `cd $(mktemp -d); apt-get -qq download $new 2>/dev/null
dpkg-deb --fsys-tarfile *.deb | tar -x ./usr/share/doc/$new
ids() { zcat "$1"/changelog.Debian.gz 2>/dev/null || zcat "$1"/changelog.gz; }
ids /usr/share/doc/$old | grep -oE 'CVE-[0-9]{4}-[0-9]{4,}' | sort -u >old
ids usr/share/doc/$new | grep -oE 'CVE-[0-9]{4}-[0-9]{4,}' | sort -u | comm -23 - old
rm -r "$PWD"`

func (s site) readChangelogs(t *testing.T) {
	await(t, "the changelogs", func() bool {
		return !strings.Contains(s.say(t, "os status --node web1").ends(t, "succeeded"), "isn't read yet")
	})
	for source, packages := range map[string][3]string{
		"openssl": {"libssl3", "libssl3", "libssl3"},
		"linux":   {"linux-image-cloud-amd64", "linux-image-" + s.oldKernel, "linux-image-" + s.newKernel},
	} {
		ids := strings.Fields(s.web1.run(t, fmt.Sprintf("old=%s new=%s\n%s", packages[1], packages[2], newIDs)))
		if len(ids) == 0 {
			t.Fatalf("the update of %s names no new CVE, so the guests can't test this", source)
		}
		answer := s.run(t, "alsbot do --json os status "+packages[0]+" --node web1")
		t.Logf("the test finds %d new IDs for %s, and alsbot %s", len(ids), source, regexp.MustCompile(`names [^\\]*`).FindString(answer))
		for _, id := range ids {
			if !strings.Contains(answer, id) {
				t.Fatalf("alsbot doesn't name %s for %s", id, source)
			}
		}
		s.newestCVE[source] = ids[len(ids)-1]
	}
	s.say(t, "os status "+s.newestCVE["linux"]).ends(t, "succeeded", "the fix is waiting on web1 and web2")
	s.web1.prints(t, "find /var/cache/alsbot/apt/changelogs -mindepth 1", "")
}

func (s site) findFixes(t *testing.T) {
	list := s.run(t, "alsbot changes --hosts --csv")
	for source, name := range map[string]string{"openssl": "libssl3", "linux": "linux-image-cloud-amd64"} {
		s.say(t, "os status "+s.newestCVE[source]).ends(t, "succeeded", "the fix runs on web1 and web2")
		for _, host := range []string{"web1", "web2"} {
			if !regexp.MustCompile(`,web,` + host + `,` + name + `,[^,]+,[^,]+,"?CVE-`).MatchString(list) {
				t.Errorf("the list lacks %s on %s:\n%.3000s", name, host, list)
			}
		}
	}
}

func (s site) patchLibrary(t *testing.T) {
	request := s.say(t, "os patch libssl3 --node web2 --no-reboot").approve(t, "libssl3")
	result := request.ends(t, "succeeded", "libssl3", "restarted.*nginx")

	own, theirs := s.web2.staleUnits(t), s.web2.needrestart(t)["SVC"]
	t.Logf("the test finds old code in %q, and needrestart in %q", own, theirs)
	for _, unit := range slices.Concat(own, theirs) {
		if unit == "nginx.service" || unit == "ssh.service" {
			t.Errorf("%s still runs the old library", unit)
		}
	}
	for _, unit := range own {
		if !strings.Contains(result, strings.TrimSuffix(unit, ".service")) {
			t.Errorf("%s still runs the old library, and the result doesn't name it", unit)
		}
	}
	s.web2.hasBooted(t, 1, s.oldKernel)
	s.web2.hasNoted(t, "drain undrain")
	s.web1.hasNoted(t, "")
}

// holdDpkg adds a hook that stops dpkg while it sets the new kernel up, before there is an initramfs or an entry in the boot loader.
const holdDpkg = `cat >/etc/kernel/postinst.d/00-hold <<'END'
#!/bin/sh
touch /run/dpkg-waits
until [ -e /run/dpkg-may-go ]; do sleep 1; done
END
chmod +x /etc/kernel/postinst.d/00-hold`

func (s site) patchKernel(t *testing.T) {
	s.web1.run(t, holdDpkg)
	patch := s.say(t, "os patch").approve(t, "web1.*web2", "reboot")
	await(t, "dpkg on web1", func() bool {
		patch.mustBeOpen(t)
		_, err := s.web1.try(t, "timeout 60 sh -c 'until [ -e /run/dpkg-waits ]; do sleep 1; done'", nil)
		return err == nil
	})

	// The libraries are replaced by now. Both judges have to see that, or their silence at the end would prove nothing.
	own, theirs := s.web1.staleUnits(t), s.web1.needrestart(t)["SVC"]
	if !slices.Contains(own, "dbus.service") || !slices.Contains(theirs, "dbus.service") {
		t.Errorf("during dpkg, the test finds old code in %q and needrestart in %q, and both should find dbus", own, theirs)
	}

	dpkg := s.web1.run(t, "pidof dpkg")
	connections := s.slack.Opened()
	s.run(t, "kill -9 $(systemctl show --value --property MainPID alsbot | grep -vx 0)")
	await(t, "systemd's restart of alsbot", func() bool { return s.slack.Opened() > connections })
	s.web1.prints(t, "pidof dpkg", dpkg)
	s.web2.hasNoted(t, "")
	s.web1.run(t, "touch /run/dpkg-may-go")
	patch.ends(t, "succeeded", "Rebooted web1 and web2")

	s.prints(t, "systemctl show --value --property NRestarts alsbot", "1")
	s.hasBooted(t, 1, s.oldKernel)
	s.web1.hasNoted(t, "drain undrain")
	s.web2.hasNoted(t, "drain undrain")
	for _, g := range []*guest{s.web1, s.web2} {
		g.hasBooted(t, 2, s.newKernel)
		g.prints(t, "dpkg --audit; systemctl --failed --no-legend", "")
		g.prints(t, fmt.Sprintf("grep -c ' configure linux-image-%s:' /var/log/dpkg.log", s.newKernel), "1")
		g.prints(t, "apt-get -qq update; apt-get --simulate dist-upgrade | sed -n '/^Inst.*Debian-Security/p'", "")
		g.prints(t, replacedCode, "")
		if found := g.needrestart(t); len(found["SVC"]) > 0 || !slices.Equal(found["KSTA"], []string{kernelIsCurrent}) {
			t.Errorf("needrestart isn't content with %s: %v", g.name, found)
		}
	}
	s.say(t, "os status").ends(t, "succeeded", `web1 +0 +\d+ +no`, `web2 +0 +\d+ +no`)
}

// pinOldKernel gives grub's menu one entry for each kernel, and chooses the second.
const pinOldKernel = `printf '%s\n' GRUB_DISABLE_SUBMENU=y GRUB_DISABLE_RECOVERY=true GRUB_DEFAULT=1 >/etc/default/grub.d/pinned.cfg
update-grub`

func (s site) pinKernel(t *testing.T) {
	s.web2.run(t, pinOldKernel)
	s.web2.try(t, "systemctl reboot", nil) // The reboot may cut the login before it answers.
	await(t, "the reboot of web2", func() bool { return s.web2.boots(t) > 2 })
	s.web2.awaitBoot(t)
	s.web2.hasBooted(t, 3, s.oldKernel)
	s.say(t, "os status "+s.newestCVE["linux"]).ends(t, "succeeded", "doesn't run yet on web2. The fix runs on web1")

	s.say(t, "os patch").approve(t, "web2").ends(t, "succeeded", "Rebooted web2", "still (asks for|needs) a reboot")
	s.say(t, "os patch").ends(t, "succeeded", "didn't help", "boot loader")
	s.web2.hasBooted(t, 4, s.oldKernel)
	s.web1.hasBooted(t, 2, s.newKernel)
}

func (g *guest) hasBooted(t *testing.T, times int, kernel string) {
	t.Helper()
	g.prints(t, "uname -r", kernel)
	if boots := g.boots(t); boots != times {
		t.Errorf("%s has booted %d times, and should have booted %d times", g.name, boots, times)
	}
}

// hasNoted checks the steps of the rolls on a host since the last such check.
func (g *guest) hasNoted(t *testing.T, notes string) {
	t.Helper()
	g.prints(t, "cd /home/deploy; [ ! -e notes ] || { xargs <notes; rm notes; }", notes)
}

// replacedCode prints the control group of each process that runs a deleted program or library. It shares nothing with alsbot's scripts.
const replacedCode = `for maps in $(grep -lsE '^[^ ]+ ..x. .* /(usr|lib|bin|sbin)[^ ]* \(deleted\)$' /proc/[0-9]*/maps); do
	cat "${maps%maps}cgroup" 2>/dev/null || true
done`

// systemUnit matches the control group of a service, or that of systemd itself.
var systemUnit = regexp.MustCompile(`(?m)^0::/(?:system\.slice/(?:[^/\n]+\.slice/)?([^/\n]+)|init\.scope)`)

// staleUnits returns the system's units that run replaced code. Logins aren't among them.
func (g *guest) staleUnits(t *testing.T) (units []string) {
	t.Helper()
	for _, match := range systemUnit.FindAllStringSubmatch(g.run(t, replacedCode), -1) {
		units = append(units, cmp.Or(match[1], "systemd"))
	}
	slices.Sort(units)
	return slices.Compact(units)
}

// kernelIsCurrent is the value of KSTA with which needrestart says that the newest kernel runs.
const kernelIsCurrent = "1"

// needrestart returns what that program reports, by its keys such as SVC. It restarts nothing.
func (g *guest) needrestart(t *testing.T) map[string][]string {
	t.Helper()
	found := map[string][]string{}
	for _, match := range regexp.MustCompile(`(?m)^NEEDRESTART-(\w+): (.*)`).FindAllStringSubmatch(g.run(t, "needrestart -b -r l"), -1) {
		found[match[1]] = append(found[match[1]], match[2])
	}
	return found
}
