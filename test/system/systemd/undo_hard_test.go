//go:build full

package systemd

import (
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// The cases share one host, and each has its own packages. After each, dpkg has nothing left to do, and nginx answers.
func TestHardCasesOfAnUndo(t *testing.T) {
	sweep.Nightly(t)
	onEachRelease(t, hostbot.Options{Hosts: 1, Cluster: brief, Servers: true}, func(s site, _ string) {
		for _, one := range []struct {
			name string
			play func(site)
		}{
			{"killed", alsbotIsKilled}, {"postinst", postinstFails}, {"prerm", prermFails}, {"dependency", aDependencyIsNew},
			{"split", aPackageIsSplit}, {"mv_conffile", aConffileMoves}, {"migration", dataIsMigrated},
			{"dir_to_symlink", aDirectoryBecomesALink}, {"preinst", oldPreinstRefuses},
		} {
			s.t.Run(one.name, func(t *testing.T) {
				s := s
				s.t = t
				one.play(s)
				if said, err := s.web1.Try(`dpkg --audit; apt-get -qq check; curl -fs http://localhost/ >/dev/null`); err != nil || said != "" {
					t.Errorf("the host is worse off: %s %v", said, err)
				}
			})
		}
	})
}

// update publishes packages and takes version 1 of the first out of the archive. It returns the run that has installed them.
func (s site) update(packages ...hostbed.Package) (id string) {
	s.t.Helper()
	s.Publish(hostbed.Security, packages...)
	s.Withdraw(packages[0].Name, "1")
	id = s.Approve(s.Ask("os patch"))
	s.ends(id, runs.Succeeded)
	return id
}

// undoByName checks that a package with other maintainer scripts stays unless it is named. It approves the request that names it.
func (s site) undoByName(id, name string) (undo string) {
	s.t.Helper()
	s.refuses("os undo "+id, name+" can't go back on web1: its maintainer scripts differ", "os undo "+id+" "+name)
	s.have(name, "2")
	return s.request("os undo "+id+" "+name, name+" goes back although its maintainer scripts differ")
}

func (s site) holds(path, want string) {
	s.t.Helper()
	if got, _ := s.web1.Try(`cat "$1"`, path); got != want {
		s.t.Errorf("%s holds %q, and should hold %q", path, got, want)
	}
}

func alsbotIsKilled(s site) {
	slow := func(version string) hostbed.Package {
		p := tool("slow", version)
		p.Postinst = `cat /usr/share/slow/version >>/var/slow.configured
			if [ -e /run/hold ]; then touch /run/held; while [ -e /run/hold ]; do sleep 0.1; done; fi`
		return p
	}
	s.Install(slow("1"))
	id := s.update(slow("2"))
	s.web1.Write("/run/hold", "")

	undo := s.Approve(s.Ask("os undo " + id))
	s.Await("dpkg", func() bool { return s.web1.Has("/run/held") })
	s.Restart()
	s.web1.Run("rm /run/hold")

	s.says(s.ends(undo, runs.Succeeded), "Put slow 1 back on web1")
	s.have("slow", "1")
	s.holds("/var/slow.configured", "1\n2\n1")
}

func postinstFails(s site) {
	old, files := s.web1.Versions()["nginx"], s.files("/usr/sbin", "/etc/nginx")
	update := s.web1.Repack("nginx", "systemctl stop nginx; exit 1")
	s.Publish(hostbed.Security, update, s.web1.Repack("nginx-common", ""))
	id := s.fails("os patch", "web1", "nginx")
	s.have("nginx", update.Version+" half-configured")

	s.says(s.patch(s.firstOffer(id)), "Put .*nginx.* back on web1")
	s.have("nginx", old)
	s.have("nginx-common", old)
	s.same("the files", files, s.files("/usr/sbin", "/etc/nginx"))
}

func prermFails(s site) {
	old, update := tool("clinging", "1"), tool("clinging", "2")
	old.Prerm, update.Prerm = "true", "exit 1"
	s.Install(old)

	s.says(s.ends(s.undoByName(s.update(update), "clinging"), runs.Succeeded), "Put clinging 1 back")
	s.have("clinging", "1")
	s.holds(old.File, "1")
}

func aDependencyIsNew(s site) {
	update := tool("needy", "2")
	update.Depends = "needed"
	s.Install(tool("needy", "1"))

	s.says(s.patch("os undo "+s.update(update, tool("needed", "2"))), "Put needy 1 back")
	s.have("needy", "1")
	s.have("needed", "2")
	s.web1.Run("apt-mark showauto | grep -x needed")
}

func aPackageIsSplit(s site) {
	whole, rest, part := tool("whole", "1"), tool("whole", "2"), tool("part", "2")
	whole.Contents = map[string]string{part.File: "1\n"}
	rest.Depends = "part"
	part.Fields = []string{"Breaks: whole (<< 2)", "Replaces: whole (<< 2)"}
	s.Install(whole)
	files := s.files("/usr/share/whole", "/usr/share/part")

	s.says(s.ends(s.request("os undo "+s.update(rest, part), "part 2 is removed"), runs.Succeeded), "Put whole 1 back")
	s.have("whole", "1")
	s.have("part", "")
	s.same("the files", files, s.files("/usr/share/whole", "/usr/share/part"))
}

// withHelper makes each maintainer script of a package call dpkg-maintscript-helper, as debhelper does.
func withHelper(p hostbed.Package, words string) hostbed.Package {
	p.Preinst = "dpkg-maintscript-helper " + words + ` 2~ -- "$@"`
	p.Postinst, p.Postrm = p.Preinst, p.Preinst
	return p
}

// The old version doesn't find the edit, which is why the request has to warn. The edit itself must survive.
func aConffileMoves(s site) {
	old, update := tool("mover", "1"), withHelper(tool("mover", "2"), "mv_conffile /etc/mover.conf /etc/mover/main.conf")
	old.Config = "default\n"
	update.Contents = map[string]string{"/etc/mover/main.conf": "default\n", "DEBIAN/conffiles": "/etc/mover/main.conf\n"}
	s.Install(old)
	s.web1.Write("/etc/mover.conf", "edited\n")

	s.ends(s.undoByName(s.update(update), "mover"), runs.Succeeded)
	s.have("mover", "1")
	s.holds("/etc/mover/main.conf", "edited")
}

func dataIsMigrated(s site) {
	update := tool("ledger", "2")
	update.Postinst = "sed -i 's/^format 1/format 2/' /var/ledger"
	s.Install(tool("ledger", "1"), tool("bystander", "1"))
	s.web1.Write("/var/ledger", "format 1: 42 orders\n")
	id := s.update(update, tool("bystander", "2"))

	const stays = "ledger can't go back on web1: its maintainer scripts differ"
	s.warns(s.ends(s.request("os undo "+id, stays), runs.Succeeded), "Put bystander 1 back", stays)
	s.have("bystander", "1")
	s.ends(s.undoByName(id, "ledger"), runs.Succeeded)
	s.have("ledger", "1")
	s.holds("/var/ledger", "format 2: 42 orders")
}

func aDirectoryBecomesALink(s site) {
	old, update := tool("linked", "1"), withHelper(tool("linked", "2"), "dir_to_symlink /usr/share/linked/data ../linked-data")
	old.Contents = map[string]string{"/usr/share/linked/data/version": "1\n"}
	update.Depends = "linked-data"
	update.Links = map[string]string{"/usr/share/linked/data": "../linked-data"}
	s.Install(old)
	files := s.files("/usr/share/linked")
	id := s.update(update, tool("linked-data", "2"))

	s.refuses("os undo "+id+" linked", "linked can't go back on web1: one of its directories has become a link", "remove that link")
	s.have("linked", "2")
	s.web1.Run("rm /usr/share/linked/data")
	s.ends(s.undoByName(id, "linked"), runs.Succeeded)
	s.same("the files", files, s.files("/usr/share/linked"))
	s.holds("/usr/share/linked-data/version", "2")
}

// This case has to be the last, because it leaves a failed run behind.
func oldPreinstRefuses(s site) {
	old := tool("proud", "1")
	old.Preinst = `[ "$1" != upgrade ] || dpkg --compare-versions "$2" le 1 || { echo 'A downgrade is not supported.'; exit 1; }`
	s.Install(old)

	undo := s.undoByName(s.update(tool("proud", "2")), "proud")
	text := s.ends(undo, runs.Failed)
	s.warns(text, "apt failed on web1", "proud_1.deb.*pre-installation script")
	if first := s.firstOffer(undo); strings.Contains(text, "Put proud") || first != "output "+undo {
		s.t.Errorf("the result claims that proud is back, or doesn't offer apt's output first: %q", first)
	}
	s.have("proud", "2")
	s.holds(old.File, "2")
}
