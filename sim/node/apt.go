package node

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file has as much of apt as the scripts of the os commands need. No package has a dependency, a hold or an auto mark.

// aptTools returns the commands that read and install the updates of the operating system. apt-get is among agentTools.
func aptTools() map[string]func(*tool) int {
	return map[string]func(*tool) int{
		"dpkg": withPackages((*tool).dpkg), "dpkg-query": withPackages((*tool).dpkgQuery), "apt-cache": withPackages((*tool).aptCache),
		"dpkg-deb": (*tool).dpkgDeb, "apt-mark": (*tool).aptMark, "apt-config": (*tool).aptConfig, "apt": (*tool).unsimulated,
	}
}

const (
	suite  = "stable"
	mirror = "http://archive.example.com/ubuntu"
)

// pocket returns the part of the archive that has a package's candidate.
func (p Package) pocket() string {
	if p.Security {
		return suite + "-security"
	}
	return suite + "-updates"
}

// hasOwnLists reports whether apt is told to use other lists than the system's, as the os commands do.
func (t *tool) hasOwnLists() bool {
	return slices.ContainsFunc(t.args, func(arg string) bool { return strings.HasPrefix(arg, "Dir::State::lists=") })
}

// aptWords returns apt's command and its arguments, without the options.
func (t *tool) aptWords() (command string, rest []string) {
	for i, arg := range t.args {
		if !strings.HasPrefix(arg, "-") && (i == 0 || t.args[i-1] != "-o" && t.args[i-1] != "-c") {
			rest = append(rest, arg)
		}
	}
	if len(rest) == 0 {
		return "", nil
	}
	return rest[0], rest[1:]
}

// aptUpdates is apt-get for the updates of the operating system.
func (t *tool) aptUpdates(all []Package) int {
	command, versions := t.aptWords()
	simulated := slices.Contains(t.args, "-s")
	switch {
	case command == "update" && t.value("apt") == "offline":
		return t.fail(100, "E: Failed to fetch %s/dists/%s/InRelease  Could not resolve 'archive.example.com'", mirror, suite)
	case command == "update":
		t.say("Hit:1 %s %s InRelease\nReading package lists...\n", mirror, suite)
		return 0
	case command == "check": // No package has a dependency that could be unmet.
		return 0
	case command == "dist-upgrade" && simulated:
		return t.simulate(slices.DeleteFunc(all, func(p Package) bool { return !p.outdated() }))
	case command != "install" && command != "download":
		return t.unsimulated()
	case len(versions) > 0 && strings.HasSuffix(versions[0], ".deb"):
		return t.installDebs(all, versions)
	}
	var chosen []Package
	for _, wanted := range versions {
		name, version, _ := strings.Cut(wanted, "=")
		switch i := packageNamed(all, name); {
		case i < 0:
			return t.fail(100, "E: Unable to locate package %s", name)
		case version != all[i].Candidate:
			return t.fail(100, "E: Version '%s' for '%s' was not found", version, name)
		case command == "download":
			return t.download(all[i])
		case all[i].outdated():
			chosen = append(chosen, all[i])
		}
	}
	switch {
	case simulated:
		return t.simulate(chosen)
	case slices.Contains(t.args, "--download-only"):
		t.announce(chosen)
		t.say("Download complete and in download only mode\n")
		return 0
	}
	return t.install(all, chosen)
}

func (t *tool) announce(chosen []Package) {
	t.say("Reading package lists...\nBuilding dependency tree...\nReading state information...\n")
	t.say("%d upgraded, 0 newly installed, 0 to remove and 0 not upgraded.\n", len(chosen))
}

func (t *tool) simulate(chosen []Package) int {
	t.announce(chosen)
	for _, p := range chosen {
		t.say("Inst %s [%s] (%s Ubuntu:%s [amd64])\n", p.Name, p.Installed, p.Candidate, p.pocket())
	}
	for _, p := range chosen {
		t.say("Conf %s (%s Ubuntu:%s [amd64])\n", p.Name, p.Candidate, p.pocket())
	}
	return 0
}

func (t *tool) install(all, chosen []Package) int {
	if !t.mayMount() {
		return t.fail(100, "E: Could not open lock file /var/lib/dpkg/lock-frontend - open (13: Permission denied)")
	}
	t.announce(chosen)
	if t.value("apt") == "fails" {
		return t.fail(100, "E: Sub-process /usr/bin/dpkg returned an error code (1)")
	}
	for _, p := range chosen {
		t.say("Unpacking %s (%s) over (%s) ...\n", p.Name, p.Candidate, p.Installed)
		t.sleep(t.s.Pace)
		t.say("Setting up %s (%s) ...\n", p.Name, p.Candidate)
		if t.value("apt") == "pretends" {
			continue
		}
		all[packageNamed(all, p.Name)].Installed = p.Candidate
		err := errors.Join(savePackages(t.root, all), replaceLibrary(t.root, p.Name), t.harmService(p))
		if p.Reboot {
			err = errors.Join(err, os.WriteFile(t.own(rebootRequired), []byte("*** System restart required ***\n"), 0o644),
				os.WriteFile(t.own(rebootRequired+".pkgs"), []byte(p.Name+"\n"), 0o644))
		}
		if err != nil {
			return t.fail(100, "dpkg: error processing package %s: %s", p.Name, err)
		}
	}
	return 0
}

const vendorsMirror = "http://packages.acme.example/ubuntu"

// aptCache answers `policy`, `policy NAME…` and `show NAME=VERSION…`. In place of a version, show takes a deb.
func (t *tool) aptCache(all []Package) int {
	command, names := t.aptWords()
	if command != "policy" && command != "show" {
		return t.unsimulated()
	}
	if len(names) == 0 {
		t.say("Package files:\n 100 /var/lib/dpkg/status\n     release a=now\n")
		for _, pocket := range []string{suite + "-security", suite + "-updates"} {
			t.say(" 500 %s %s/main amd64 Packages\n     release o=Ubuntu,a=%[2]s,n=%[3]s,l=Ubuntu,c=main,b=amd64\n", mirror, pocket, suite)
		}
		if slices.ContainsFunc(all, func(p Package) bool { return p.Vendor }) {
			t.say(" 500 %s stable/main amd64 Packages\n     release o=Acme,a=stable,n=stable,l=Acme,c=main,b=amd64\n", vendorsMirror)
		}
		t.say("Pinned packages:\n")
	}
	for _, name := range names {
		name, _, _ = strings.Cut(name, "=")
		if deb, err := readDeb(name); err == nil {
			name = deb.Name
		}
		switch i := packageNamed(all, name); {
		case i < 0:
		case command == "show":
			t.say("Package: %s\nArchitecture: amd64\nVersion: %s\nInstalled-Size: 2048\nSize: 524288\n\n", name, all[i].Candidate)
		default:
			t.policy(all[i])
		}
	}
	return 0
}

// aptConfig knows only whether unattended-upgrades is switched on.
func (t *tool) aptConfig() int {
	const key = "APT::Periodic::Unattended-Upgrade"
	config, _ := os.ReadFile(t.own("etc/apt/apt.conf.d/20auto-upgrades")) // Without the file, it is off.
	if len(t.args) == 3 && t.args[2] == key && strings.Contains(string(config), key+` "1";`) {
		t.say("%s='1'\n", t.args[1])
	}
	return 0
}

// isPinnedOut reports whether the first pin that names a package's candidate has a negative priority.
func (t *tool) isPinnedOut(p Package) bool {
	first, parts := t.own("etc/apt/preferences"), t.own("etc/apt/preferences.d")
	for _, arg := range t.args {
		switch key, value, _ := strings.Cut(arg, "="); key {
		case "Dir::Etc::Preferences":
			first = value
		case "Dir::Etc::PreferencesParts":
			parts = value
		}
	}
	files, _ := filepath.Glob(parts + "/*[^~]") // The pattern is valid.
	for _, file := range append([]string{first}, files...) {
		text, _ := os.ReadFile(filepath.Clean(file)) // A missing file has no pins.
		for _, version := range []string{p.Candidate, "*"} {
			if _, priority, found := strings.Cut(string(text), "Package: "+p.Name+"\nPin: version "+version+"\nPin-Priority: "); found {
				return strings.HasPrefix(priority, "-")
			}
		}
	}
	return false
}

func (t *tool) policy(p Package) {
	candidate := p.Candidate
	if p.outdated() && t.isPinnedOut(p) {
		candidate = p.Installed
	}
	t.say("%s:\n  Installed: %s\n  Candidate: %s\n  Version table:\n", p.Name, p.Installed, candidate)
	if p.outdated() && p.Vendor {
		t.say("     %s 500\n        500 %s stable/main amd64 Packages\n", p.Candidate, vendorsMirror)
	} else if p.outdated() {
		t.say("     %s 500\n        500 %s %s/main amd64 Packages\n", p.Candidate, mirror, p.pocket())
	}
	t.say(" *** %s 100\n        100 /var/lib/dpkg/status\n", p.Installed)
}

func (t *tool) aptMark() int {
	if command, rest := t.aptWords(); command != "showauto" || len(rest) > 0 {
		return t.unsimulated()
	}
	return 0
}
