package crowd

import (
	"cmp"
	"fmt"
	"strings"
	"sync"
	"time"
)

// This file says what each command does on a host. A config may use `check HOST`, `drain HOST`, `undrain HOST` and `deploy`.

// A host has about as many packages as a small Debian server, and the first few have security updates.
const (
	packages = 400
	updates  = 20
	services = 15
)

// work is a command that has been looked up. It has its effect at its end. The crowd's lock is held while begin and end run.
type work struct {
	takes time.Duration
	begin func()
	end   func() (output string, status int)
}

func prints(output string) work { return work{end: func() (string, int) { return output, 0 }} }

// workOf returns what an argv does on a host. The caller holds the lock.
func (c *Crowd) workOf(h *Host, argv []string) work {
	if argv[0] == "sh" && len(argv) > 3 {
		if w, found := h.backupWork(argv[2], argv[3], argv[4:]); found {
			return w
		}
		argv = argv[3:]
	}
	switch argv[0] {
	case "true":
		return prints("")
	case "alsbot-boot-id":
		return prints("boot=" + h.bootID() + "\n")
	case "check":
		return c.check(c.byName[argv[1]])
	case "drain", "undrain":
		return c.drain(h, c.byName[argv[1]], argv[0])
	case "deploy":
		return work{takes: InstallTime, end: func() (string, int) { h.Deploys++; return "", 0 }}
	case "apt-read":
		h.Readings++
		return prints(h.state() + holdingBack(packageList()[h.Patched], argv) + "apt:end\n")
	case "apt-changelog":
		return prints("apt:entry " + argv[1] + " 3.0.2-1~deb12u2 stable-security\napt:cve CVE-2026-1234\napt:reached\napt:end\n")
	case "apt-install":
		return c.install(h, argv[1], len(argv) > 2)
	case "apt-stamp":
		return prints(fmt.Sprintln(h.bootID(), h.Patched))
	case "apt-expire":
		return prints("")
	case "alsbot-services", "alsbot-foresee", "alsbot-glance":
		return prints(h.services())
	case "apt-modules":
		return prints("apt:end\n")
	case "apt-restart":
		return prints("apt:old looked\napt:end\n")
	case "reboot-needed":
		return prints("reboot=" + yesOrNo(h.needsReboot) + "\n")
	case "alsbot-reboot-once":
		return c.reboot(h, argv[1])
	}
	return work{end: func() (string, int) { return argv[0] + ": not found\n", 127 }}
}

func (h *Host) bootID() string { return fmt.Sprintf("%08x-0000-0000-0000-%012x", h.number, h.Reboots) }

func yesOrNo(yes bool) string {
	if yes {
		return "yes"
	}
	return "no"
}

// state returns the lines of a reading that describe the host as a whole.
func (h *Host) state() string {
	reboot := "no"
	if h.needsReboot {
		reboot = "yes packages library0"
	}
	return "apt:release debian 12\napt:architecture amd64\napt:boot " + h.bootID() + "\napt:reboot " + reboot +
		"\napt:old looked\napt:described\napt:security-source\napt:age 5\napt:listed\n"
}

// services returns a look at the host's services. Each boot starts them anew.
func (h *Host) services() string {
	var b strings.Builder
	b.WriteString("host:clock\n0\nhost:units\nId=default.target\nLoadState=loaded\n")
	for i := range services {
		fmt.Fprintf(&b, "\nId=daemon%d.service\nLoadState=loaded\nActiveState=active\nSubState=running\nWantedBy=default.target\n"+
			"MainPID=%d\nInvocationID=%08x\n", i, 400+i, h.Reboots)
	}
	return b.String() + "host:ports\nhost:mounts\n/ ext4\nhost:end\n"
}

// packageList has the lines of a reading about packages, for a host that is patched and for one that isn't.
var packageList = sync.OnceValue(func() map[bool]string {
	var before, after strings.Builder
	for i := range packages {
		const have = "apt:have library%d 3.0.%d-1~deb12u2 install installed\n"
		fmt.Fprintf(&before, have, i, 1)
		if i >= updates {
			fmt.Fprintf(&after, have, i, 1)
			continue
		}
		fmt.Fprintf(&after, have, i, 2)
		name := fmt.Sprint("library", i)
		before.WriteString(updateLine(name) + "\n" + planLine(name))
	}
	return map[bool]string{false: before.String(), true: after.String()}
})

// holdingBack takes the versions that a read calls suspect out of the plan in a list of packages.
func holdingBack(list string, argv []string) string {
	for _, arg := range argv {
		versions, isSuspect := strings.CutPrefix(arg, "--suspect=")
		if !isSuspect {
			continue
		}
		for version := range strings.FieldsSeq(versions) {
			name, _, _ := strings.Cut(version, "=")
			list = strings.Replace(list, updateLine(name)+"\n"+planLine(name), updateLine(name)+" suspect\n", 1)
			if argv[1] == "like" { // Such a read says what becomes of each version that it names.
				list += "apt:like " + name + " suspect\n"
			}
		}
	}
	return list
}

func updateLine(name string) string {
	return "apt:update " + name + " 3.0.1-1~deb12u2 3.0.2-1~deb12u2 security"
}

func planLine(name string) string {
	return "apt:plan Inst " + name + " [3.0.1-1~deb12u2] (3.0.2-1~deb12u2 Debian-Security:12/stable-security [amd64])\n"
}

func (c *Crowd) check(h *Host) work {
	return work{end: func() (string, int) {
		h.Checks++
		if h.Sick || !h.reachable() {
			return "failed\n", 3
		}
		return "", 0
	}}
}

// drain drains or undrains the host h, by a command on the host on.
func (c *Crowd) drain(on, h *Host, verb string) work {
	begin := func() {
		on.draining++
		c.account.MostDrains = max(c.account.MostDrains, on.draining)
	}
	return work{takes: DrainTime, begin: begin, end: func() (string, int) {
		on.draining--
		c.change(h, func(h *Host) { h.Drained = verb == "drain" })
		c.account.Events = append(c.account.Events, verb+" "+h.Name)
		if role := h.Roles[0]; h.Drained {
			c.account.MostOut = max(c.account.MostOut, c.out[""])
			c.account.MostOutOfRole[role] = max(c.account.MostOutOfRole[role], c.out[role])
		}
		return "", 0
	}}
}

// install is one stage of the script that installs packages.
func (c *Crowd) install(h *Host, stage string, hasPackages bool) work {
	switch {
	case stage == "check" || !hasPackages:
		return prints("apt:end\n")
	case stage == "download" && h.Offline:
		return work{end: func() (string, int) { return "apt:problem download E: Failed to fetch\n", 1 }}
	case stage == "download":
		begin := func() {
			c.downloads++
			c.account.MostDownloads = max(c.account.MostDownloads, c.downloads)
		}
		return work{takes: DownloadTime, begin: begin, end: func() (string, int) {
			c.downloads--
			h.Downloads++
			var output strings.Builder
			for i := range updates {
				fmt.Fprintf(&output, "apt:keep library%d kept\n", i)
			}
			return "Fetched 12 MB in 5s\n" + output.String() + "apt:end\n", 0
		}}
	}
	takes := cmp.Or(h.InstallTakes, InstallTime+time.Duration(h.number*7%11)*time.Second)
	return work{takes: takes, end: func() (string, int) {
		h.Installs++
		c.account.Events = append(c.account.Events, "install "+h.Name)
		if h.FailsToInstall {
			return "E: Sub-process /usr/bin/dpkg returned an error code (1)\n", 100
		}
		h.Patched = true
		h.needsReboot = true
		var output strings.Builder
		for i := range updates {
			fmt.Fprintf(&output, "Setting up library%d (3.0.2-1~deb12u2) ...\napt:changed library%[1]d\n", i)
		}
		return output.String() + "apt:end\n", 0
	}}
}

// reboot is the order to reboot, which a host obeys only while it has a boot ID. It goes down a second later.
func (c *Crowd) reboot(h *Host, bootID string) work {
	return work{end: func() (string, int) {
		if bootID != h.bootID() {
			return "", 0
		}
		time.AfterFunc(time.Second, func() { c.Change(h.Name, func(h *Host) { h.booting = true }) })
		time.AfterFunc(time.Second+BootTime, func() {
			c.Change(h.Name, func(h *Host) {
				h.booting = false
				h.needsReboot = false
				h.Sick = h.SickAfterBoot
				h.Reboots++
				c.account.Events = append(c.account.Events, "boot "+h.Name)
			})
		})
		return "", 0
	}}
}
