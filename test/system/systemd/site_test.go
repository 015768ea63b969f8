//go:build full

// Package systemd tests the alsbot program against hosts that boot Debian's systemd, dbus, logind, sshd and nginx.
// The tests judge by the hosts: by their processes, by what systemd has started, and by what needrestart finds.
package systemd

import (
	"encoding/base64"
	"regexp"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// suite is Debian 12, whose root scripts/setup builds.
const suite = "bookworm"

func TestMain(m *testing.M) { hostbot.Main(m) }

// site is the cluster @web. Each of its hosts has version 1 of the package libshop, whose only file is a real library.
type site struct {
	*hostbot.Bot
	t *testing.T
	// web1 is the first host.
	web1 *hostbed.Node
}

const libraryFile = "/usr/lib/libshop.so.1"

// newSite starts hosts with systemd. The cluster has the keys of hostbot.Roll, and further ones.
func newSite(t *testing.T, hosts int, keys string) site {
	t.Helper()
	return newSiteWith(t, hostbot.Options{Hosts: hosts, Cluster: hostbot.Roll + keys, Systemd: suite})
}

func newSiteWith(t *testing.T, o hostbot.Options) site {
	t.Helper()
	t.Parallel()
	hostbed.NewSystemd(t, suite) // Where no host can run, this skips the test before the build.
	o.Program = hostbot.Program(t)
	bot := hostbot.Start(t, o)
	s := site{Bot: bot, t: t, web1: bot.Nodes[0]}
	s.Install(s.library("1"))
	return s
}

func (s site) read(path string) string {
	s.t.Helper()
	content, err := base64.StdEncoding.DecodeString(s.web1.Run(`base64 "$1"`, path))
	if err != nil {
		s.t.Fatal(err)
	}
	return string(content)
}

// library returns a version of libshop. Any small library would do as its content.
func (s site) library(version string) hostbed.Package {
	s.t.Helper()
	content := s.read(s.web1.Run(`echo /usr/lib/*-linux-gnu/libuuid.so.1`))
	return hostbed.Package{Name: "libshop", Version: version, Contents: map[string]string{libraryFile: content}}
}

// rebuilt returns an update for one of Debian's library packages. It has the installed libraries, under the names of their links.
func (s site) rebuilt(name string) hostbed.Package {
	s.t.Helper()
	update := hostbed.Package{Name: name, Version: s.web1.Versions()[name] + "+fix1", Contents: map[string]string{}}
	for path := range strings.Lines(s.web1.Run(`dpkg -L "$1" | grep '\.so\.[0-9]*$'`, name)) {
		path = strings.TrimSpace(path)
		update.Contents[path] = s.read(path)
	}
	return update
}

// serve starts a service that loads libshop on each host. From then on, each of its starts is in the journal.
func (s site) serve(name string, lines ...string) {
	s.t.Helper()
	unit := "[Service]\nType=exec\nUser=nobody\nEnvironment=LD_PRELOAD=" + libraryFile + "\nExecStart=/bin/sleep infinity\n" +
		"ExecStartPre=/bin/sh -c '[ ! -e /var/" + name + ".runs ] || note " + name + "'\n" +
		strings.Join(lines, "\n") + "\n[Install]\nWantedBy=multi-user.target\n"
	for _, host := range s.Nodes {
		host.Write("/etc/systemd/system/"+name+".service", unit)
		host.Run(`systemctl enable --now "$1"; touch "/var/$1.runs"`, name)
		s.awaitLibrary(host, host.Run(`systemctl show --value -p MainPID "$1"`, name))
	}
}

// spawn starts a command that ends in a program that loads libshop, and returns the ID of that process.
func (s site) spawn(command string) string {
	s.t.Helper()
	pid := s.web1.Run(`LD_PRELOAD=$1 setsid `+command+` </dev/null >/dev/null 2>&1 & echo $!`, libraryFile)
	s.awaitLibrary(s.web1, pid)
	return pid
}

func (s site) awaitLibrary(host *hostbed.Node, pid string) {
	s.t.Helper()
	s.Await("a program that loads libshop", func() bool {
		_, err := host.Try(`grep -qx sleep "/proc/$1/comm"; grep -qF "$2" "/proc/$1/maps"`, pid, libraryFile)
		return err == nil
	})
}

// starts returns what tells one start of each unit from the next.
func starts(host *hostbed.Node, units ...string) string {
	return host.Run(`systemctl show -p Id -p InvocationID "$@"`, units...)
}

// findOldCode prints the unit of each process that maps a deleted library, and "nobody" for a process outside all units.
// People's sessions are left out.
const findOldCode = `
	for maps in $(grep -ls '/lib/.* (deleted)$' /proc/[0-9]*/maps); do
		case $(grep -s '^0::' "${maps%maps}cgroup") in
		'' | */user.slice/*) ;;
		*.service | *.scope) sed -n 's,^0::.*/,,p' "${maps%maps}cgroup" ;;
		*) echo nobody ;;
		esac
	done | sort -u`

// runsOldCode checks which units of a host run a replaced library, and that needrestart names the same services.
func (s site) runsOldCode(host *hostbed.Node, units ...string) {
	s.t.Helper()
	slices.Sort(units)
	if found := strings.Fields(host.Run(findOldCode)); !slices.Equal(found, units) {
		s.t.Errorf("on %s, old code runs in %q, and should run in %q", host.Name, found, units)
	}
	services := slices.DeleteFunc(units, func(unit string) bool { return !strings.HasSuffix(unit, ".service") })
	said := host.Run(`needrestart -b -r l -l`)
	var named []string
	for _, match := range regexp.MustCompile(`(?m)^NEEDRESTART-SVC: (.*\.service)$`).FindAllStringSubmatch(said, -1) {
		named = append(named, match[1])
	}
	slices.Sort(named)
	if !strings.Contains(said, "NEEDRESTART-VER") || !slices.Equal(named, services) {
		s.t.Errorf("on %s, needrestart should name %q, and says:\n%s", host.Name, services, said)
	}
}

// ends waits for the end of a run, checks its state, and returns what Slack says about it.
func (s site) ends(id string, state runs.State) string {
	s.t.Helper()
	r := s.End(id)
	if r.State != state {
		s.t.Fatalf("%s is %s, and should be %s: %s", r.Text, r.State, state, r.Why())
	}
	for _, host := range s.Nodes {
		s.Await("the end of the boot of "+host.Name, host.Up) // alsbot needs only sshd, and may be quicker than the other units.
	}
	text := s.Shown(r.ID, `  (succeeded|failed|@\w+ asked)`) // Below bad news, a read has no state.
	s.t.Logf("%s:\n%s", r.Text, text)
	return text
}

// patch requests and approves a command, which has to succeed.
func (s site) patch(command string) string {
	s.t.Helper()
	return s.ends(s.Approve(s.Ask(command)), runs.Succeeded)
}

// ask runs a command that needs no approval, and has to succeed.
func (s site) ask(command string) string {
	s.t.Helper()
	return s.ends(s.Ask(command), runs.Succeeded)
}

func (s site) says(text string, patterns ...string) {
	s.t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?i)" + pattern).MatchString(text) {
			s.t.Errorf("%q is missing in:\n%s", pattern, text)
		}
	}
}

var checkMark = regexp.MustCompile(`✅|:white_check_mark:`)

// rowOfHost matches the beginning of a row in `status`, whose mark is only about that host.
var rowOfHost = regexp.MustCompile(`(?m)^\S+ web\d  `)

// green checks that a message has a check mark, and says these things.
func (s site) green(text string, patterns ...string) {
	s.t.Helper()
	s.says(rowOfHost.ReplaceAllString(text, ""), checkMark.String())
	s.says(text, patterns...)
}

// warns checks that a message has no check mark, and says these things.
func (s site) warns(text string, patterns ...string) {
	s.t.Helper()
	if checkMark.MatchString(rowOfHost.ReplaceAllString(text, "")) {
		s.t.Errorf("this has a check mark that it hasn't earned:\n%s", text)
	}
	s.says(text, patterns...)
}

func (s site) happened(journal string) {
	s.t.Helper()
	if got := s.Journal(); got != journal {
		s.t.Errorf("the hosts have noted\n%s\nand should have noted\n%s", got, journal)
	}
}

func (s site) rebooted(hosts ...string) {
	s.t.Helper()
	if got := s.Reboots(); !slices.Equal(got, hosts) {
		s.t.Errorf("the reboots were %q, and should be %q", got, hosts)
	}
}
