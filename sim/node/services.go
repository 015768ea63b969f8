package node

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// This file has the services of a node's operating system. Each is one process in the node's own /proc, whose file maps is the only
// record of which libraries it runs. A service that has ended has an empty file.

// daemon is a service, or the first process.
type daemon struct {
	pid           int
	name, command string
	uses          []string // the packages whose libraries it loads
}

func daemons() []daemon {
	return []daemon{
		{1, "systemd", "systemd", []string{"libc6"}},
		{412, "dbus", "dbus-daemon", []string{"libc6"}},
		{530, "cron", "cron", []string{"libc6"}},
		{731, "nginx", "nginx", []string{"libc6", "openssl", "zlib1g"}},
		{812, "ssh", "sshd", []string{"libc6", "openssl"}},
	}
}

// libraries has the library of each package that has one.
func libraries() map[string]string {
	const dir = "/usr/lib/x86_64-linux-gnu/"
	return map[string]string{"libc6": dir + "libc.so.6", "openssl": dir + "libssl.so.3", "zlib1g": dir + "libz.so.1",
		"libxml2": dir + "libxml2.so.2", "libseccomp2": dir + "libseccomp.so.2", "php-cart": "/usr/lib/php/cart.so"}
}

const deleted = " (deleted)"

func (d daemon) file(name string) string { return "/proc/" + strconv.Itoa(d.pid) + "/" + name }

func daemonOn(root, unit string) (daemon, bool) {
	all := daemonsOf(root)
	i := slices.IndexFunc(all, func(d daemon) bool { return d.name == strings.TrimSuffix(unit, ".service") })
	if i < 0 {
		return daemon{}, false
	}
	return all[i], true
}

// ProcessFiles returns the files of a node that say what its services run.
func ProcessFiles() []string {
	files := []string{"/proc/1/comm"}
	for _, d := range allDaemons() {
		files = append(files, d.file("maps"), d.file(startsFile), d.file(defectFile), d.file(culpritsFile))
	}
	for _, d := range daemonsInUse() {
		files = append(files, d.file(answerFile))
	}
	return files
}

// furnishProcesses starts the services of a new node. The Ubuntu of ALS has no systemd.
func furnishProcesses(root string, plain bool) (err error) {
	if _, missing := os.Stat(filepath.Join(root, "proc/1/maps")); missing == nil {
		return nil
	}
	for _, d := range daemons() {
		cgroup := "/system.slice/" + d.name + ".service"
		switch {
		case !plain && d.pid == 1:
			d.command = "init"
			cgroup = "/"
		case !plain:
			cgroup = "/"
		case d.pid == 1:
			cgroup = "/init.scope"
		}
		err = errors.Join(err, d.furnish(root, cgroup))
	}
	if plain {
		err = errors.Join(err, os.MkdirAll(filepath.Join(root, "run/systemd/system"), 0o755))
	}
	return errors.Join(err, startServices(root, faults{}))
}

func (d daemon) furnish(root, cgroup string) error {
	return errors.Join(os.MkdirAll(root+d.file(""), 0o755),
		os.WriteFile(root+d.file("comm"), []byte(d.command+"\n"), 0o644),
		os.WriteFile(root+d.file("cgroup"), []byte("0::"+cgroup+"\n"), 0o644))
}

// FurnishConfigTests gives nginx and sshd of a plain host programs whose tests accept their configs. Other hosts go without, because
// each test costs a dozen processes.
func (c *Cluster) FurnishConfigTests(ip string) error {
	root := c.disk.path(ip)
	err := os.MkdirAll(root+"/usr/sbin", 0o755)
	for _, name := range []string{"nginx", "ssh"} {
		d, _ := daemonOn(root, name)
		program := root + "/usr/sbin/" + d.command
		err = errors.Join(err, os.WriteFile(program, []byte("#!/bin/sh\n"), 0o755),
			os.WriteFile(root+d.file("cmdline"), []byte(d.command), 0o644),
			os.WriteFile(root+d.file("status"), []byte("Uid: 0\nGid: 0\n"), 0o644))
		for link, target := range map[string]string{"exe": program, "root": "/", "cwd": root} {
			err = errors.Join(err, os.RemoveAll(root+d.file(link)), os.Symlink(target, root+d.file(link)))
		}
	}
	return err
}

// startServices gives all services new processes, as a boot does.
func startServices(root string, f faults) (err error) {
	for _, d := range daemonsOf(root) {
		err = errors.Join(err, d.startUnder(root, f))
	}
	return err
}

func (d daemon) start(root string) error {
	var maps []byte
	for i, name := range d.uses {
		maps = fmt.Appendf(maps, "7f%02x00000000-7f%02[1]x00100000 r-xp 00028000 08:01 %-26d %s\n", i, 4000+i, libraries()[name])
	}
	return errors.Join(d.countStart(root), d.setMaps(root, maps), d.afterStart(root))
}

// setMaps replaces the file in one step, because a script may be reading it.
func (d daemon) setMaps(root string, maps []byte) error {
	file := root + d.file("maps")
	return errors.Join(os.WriteFile(file+".new", maps, 0o644), os.Rename(file+".new", file))
}

// hasEnded reports whether a service has no process.
func hasEnded(root, unit string) bool {
	d, exists := daemonOn(root, unit)
	info, err := os.Stat(root + d.file("maps"))
	return exists && err == nil && info.Size() == 0
}

// replaceLibrary leaves the processes that have loaded a package's library with a deleted file.
func replaceLibrary(root, name string) error {
	for _, d := range daemonsOf(root) {
		if !slices.Contains(d.uses, name) {
			continue
		}
		maps, err := os.ReadFile(root + d.file("maps"))
		if err != nil {
			return err
		}
		library := libraries()[name]
		if err := d.setMaps(root, bytes.ReplaceAll(maps, []byte(library+"\n"), []byte(library+deleted+"\n"))); err != nil {
			return err
		}
	}
	return nil
}

// ReplaceLibrary replaces the library of a package on a node, as an update by somebody else does. Services use those of libc6 and
// openssl, and only nginx uses that of zlib1g.
func (c *Cluster) ReplaceLibrary(ip, name string) error { return replaceLibrary(c.disk.path(ip), name) }

// StartService gives a service of a node a new process, as a person does who repairs it.
func (c *Cluster) StartService(ip, name string) error {
	d, exists := daemonOn(c.disk.path(ip), name)
	if !exists {
		return fmt.Errorf("a simulated node has no service %s", name)
	}
	return d.start(c.disk.path(ip))
}

// StopService ends the process of a service of a node, as a person does who begins a repair.
func (c *Cluster) StopService(ip, name string) error {
	d, exists := daemonOn(c.disk.path(ip), name)
	if !exists {
		return fmt.Errorf("a simulated node has no service %s", name)
	}
	return d.setMaps(c.disk.path(ip), nil)
}

// EndedServices returns the services of a node that have no process, because their restart has failed.
func (c *Cluster) EndedServices(ip string) []string {
	return slices.DeleteFunc(units(c.disk.path(ip)), func(unit string) bool { return !hasEnded(c.disk.path(ip), unit) })
}

// OldCode returns the services of a node that run a replaced library, each with the packages of those libraries.
func (c *Cluster) OldCode(ip string) (map[string][]string, error) {
	old := map[string][]string{}
	for _, d := range daemonsOf(c.disk.path(ip)) {
		maps, err := os.ReadFile(c.disk.path(ip) + d.file("maps"))
		if err != nil {
			return nil, err
		}
		for _, name := range d.uses {
			if bytes.Contains(maps, []byte(libraries()[name]+deleted)) {
				old[d.name] = append(old[d.name], name)
			}
		}
	}
	return old, nil
}

// manageServices is systemctl with the commands that show or restart services. words may begin with the names of properties.
func (t *tool) manageServices(command string, words []string) int {
	switch {
	case command == "show" && len(words) > 0:
		return t.showService(words[len(words)-1])
	case command == "show":
		return t.unsimulated()
	case !t.mayMount():
		return t.fail(1, "Failed to %s: Interactive authentication required.", command)
	case command == "daemon-reexec":
		words = []string{"systemd"}
	}
	status := 0
	for _, unit := range words {
		d, exists := daemonOn(t.root, unit)
		var err error
		switch {
		case !exists:
			status = t.fail(5, "Failed to restart %s: Unit %[1]s not found.", unit)
		case command == "try-restart" && t.failed(d.name), command == "start" && !t.failed(d.name):
		case t.value("restart") == d.name, d.defect(t.root, t.faults) == breaks:
			err = d.setMaps(t.root, nil)
			status = t.fail(1, "Job for %s.service failed because the control process exited with error code.", d.name)
		default:
			err = d.startUnder(t.root, t.faults)
		}
		if err != nil {
			return t.fail(1, "systemctl: %s", err)
		}
	}
	return status
}

func (t *tool) showService(unit string) int {
	d, exists := daemonOn(t.root, unit)
	switch {
	case !exists:
		t.say("MainPID=0\nActiveState=inactive\nSubState=dead\n")
		return 0
	case t.failed(d.name) && d.defect(t.root, t.faults) == stops:
		t.say("MainPID=0\nActiveState=inactive\nSubState=dead\n")
	case t.failed(d.name):
		t.say("MainPID=0\nActiveState=failed\nSubState=failed\n")
	default:
		t.say("MainPID=%d\nActiveState=active\nSubState=running\n", d.pid)
	}
	t.say("Names=%s.service\nType=notify\nFragmentPath=/usr/lib/systemd/system/%[1]s.service\n", d.name)
	if slices.ContainsFunc(t.args, func(arg string) bool { return strings.Contains(arg, "ExecStart") }) {
		t.say("ExecStart={ path=/usr/sbin/%s ; ignore_errors=no }\n", d.command)
	}
	return 0
}

// ldd prints the libraries of a service's program.
func (t *tool) ldd() int {
	for _, d := range daemonsOf(t.root) {
		if slices.Equal(t.args, []string{"/usr/sbin/" + d.command}) {
			for _, name := range d.uses {
				t.say("\t%s => %s (0x00007f0000000000)\n", filepath.Base(libraries()[name]), libraries()[name])
			}
			return 0
		}
	}
	return t.fail(1, "\tnot a dynamic executable")
}

// queryFiles answers `dpkg-query -L PACKAGE…` and `dpkg-query -S FILE…`. Each service's unit file is in a package of its name.
func (t *tool) queryFiles() int {
	status := 0
	for _, word := range t.args[1:] {
		d, isUnit := daemonOn(t.root, strings.TrimPrefix(word, "/usr/lib/systemd/system/"))
		owner := ownerOf(word)
		switch {
		case t.args[0] == "-L":
			t.say("/.\n%s\n", libraries()[word])
			if isUnit {
				t.say("/usr/lib/systemd/system/%s.service\n", d.name)
			}
		case isUnit:
			t.say("%s: %s\n", d.name, word)
		case owner != "":
			t.say("%s:amd64: %s\n", owner, libraries()[owner])
		default:
			status = t.fail(1, "dpkg-query: no path found matching pattern %s", word)
		}
	}
	return status
}

// ownerOf returns the package whose library a pattern of dpkg matches, or "". A star matches slashes too.
func ownerOf(pattern string) string {
	flat := strings.NewReplacer("/", ":")
	for name, library := range libraries() {
		if matches, _ := filepath.Match(flat.Replace(pattern), flat.Replace(library)); matches {
			return name
		}
	}
	return ""
}
