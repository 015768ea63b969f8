//go:build full

// Package hosts tests the alsbot program against real sshd, sudo, apt and dpkg, on the nodes of package hostbed.
package hosts

import (
	"maps"
	"regexp"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

func TestMain(m *testing.M) { hostbot.Main(m) }

// site is the cluster @web. Each of its hosts has the package app in version 1, and the first kernel.
type site struct {
	*hostbot.Bot
	t *testing.T
}

const oldKernel, newKernel = "6.8.0-1", "6.8.0-2"

// app returns a version of the package app, which notes its installation in the journal.
func app(version string) hostbed.Package {
	return hostbed.Package{Name: "app", Version: version, Postinst: "note install"}
}

func newSite(t *testing.T, hosts int) site {
	t.Helper()
	return newSiteWith(t, hostbot.Options{Hosts: hosts, Cluster: hostbot.Roll})
}

func newSiteWith(t *testing.T, o hostbot.Options) site {
	t.Helper()
	t.Parallel()
	hostbed.New(t) // Where no node can run, this fails the test before the build.
	o.Program = hostbot.Program(t)
	s := site{hostbot.Start(t, o), t}
	s.Install(append(hostbed.Kernel(oldKernel), hostbed.Package{Name: "app", Version: "1"})...)
	return s
}

// ends waits for the end of a run, and checks its state and what Slack says about it.
func (s site) ends(id string, state runs.State, patterns ...string) runs.Run {
	s.t.Helper()
	r := s.End(id)
	if r.State != state {
		s.t.Fatalf("%s is %s, and should be %s: %s", r.Text, r.State, state, r.Why())
	}
	s.says(s.result(r), patterns...)
	return r
}

// result returns what Slack shows about a run that has ended.
func (s site) result(r runs.Run) string {
	s.t.Helper()
	text := s.Shown(r.ID, `  (succeeded|failed|cancelled|unconfirmed|no longer valid|outcome unknown|@\w+ asked)`)
	if misspelt := regexp.MustCompile(`\b(Web\d|Apt|Dpkg|Sudo|Unattended-upgr)\b`).FindString(text); misspelt != "" {
		s.t.Errorf("the name %s has got a capital letter", misspelt)
	}
	s.t.Logf("%s:\n%s", r.Text, text)
	return text
}

func (s site) says(text string, patterns ...string) {
	s.t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?is)" + pattern).MatchString(text) {
			s.t.Errorf("%q is missing in:\n%s", pattern, text)
		}
	}
}

// patch requests and approves a command, which has to succeed.
func (s site) patch(command string, patterns ...string) runs.Run {
	s.t.Helper()
	return s.ends(s.Approve(s.Ask(command)), runs.Succeeded, patterns...)
}

// refused checks that a command fails before anybody is asked to approve it, and that it changes nothing.
func (s site) refused(command string, patterns ...string) {
	s.t.Helper()
	journal := s.Journal()
	id := s.Ask(command)
	if r := s.Until(id, func(r runs.Run) bool { return r.State == runs.Awaiting }); r.State == runs.Awaiting {
		s.t.Fatalf("an approver is asked:\n%s", s.Request(id).Text())
	}
	s.ends(id, runs.Failed, patterns...)
	s.happened(journal)
}

// status runs `os status`, and returns its reading of each host and its message.
func (s site) status() ([]model.OSNode, string) {
	s.t.Helper()
	r := s.End(s.Ask("os status"))
	text := s.result(r)
	if r.Verdict == nil || r.Verdict.Data.OS == nil || len(r.Verdict.Data.OS.Nodes) != len(s.Nodes) {
		s.t.Fatalf("os status lacks the reading of a host: %s", r.Why())
	}
	return r.Verdict.Data.OS.Nodes, text
}

// have checks each host's version of a package, in the order of the hosts. An empty version means that it isn't installed.
func (s site) have(name string, versions ...string) {
	s.t.Helper()
	for i, want := range versions {
		if got := s.Nodes[i].Versions()[name]; got != want {
			s.t.Errorf("%s has %s in version %q, and should have %q", s.Nodes[i].Name, name, got, want)
		}
	}
}

// hasExactly checks dpkg's whole list of a host, apart from the first kernel.
func (s site) hasExactly(n *hostbed.Node, want map[string]string) {
	s.t.Helper()
	got := n.Versions()
	maps.DeleteFunc(got, func(name, version string) bool { return strings.HasPrefix(name, "linux-image") && version == oldKernel })
	if !maps.Equal(got, want) {
		s.t.Errorf("%s has %v, and should have %v", n.Name, got, want)
	}
}

func (s site) happened(journal ...string) {
	s.t.Helper()
	if got, want := s.Journal(), strings.Join(journal, ", "); got != want {
		s.t.Errorf("the hosts have noted\n%s\nand should have noted\n%s", got, want)
	}
}

// rebooted checks which hosts have gone down, and that no two were down at once.
func (s site) rebooted(hosts string) {
	s.t.Helper()
	if got := strings.Join(s.Reboots(), " "); got != hosts || s.MostDown() > 1 {
		s.t.Errorf("the reboots were %q with %d hosts down at once, and should be %q", got, s.MostDown(), hosts)
	}
}

// turn returns the journal of a host whose turn has gone well.
func turn(host string, work ...string) string {
	return host + " drain, " + host + " " + strings.Join(work, ", "+host+" ") + ", " + host + " undrain"
}

// publishSlowApp publishes version 2 of app, whose installation waits on the first host until the test lets it end.
func (s site) publishSlowApp() (awaitDpkg, letEnd func()) {
	slow := app("2")
	slow.Postinst = hostbed.SlowPostinst + "\n" + slow.Postinst
	s.Publish(hostbed.Security, slow)
	for _, n := range s.Nodes[1:] {
		n.Write(hostbed.PostinstMayEnd, "")
	}
	first := s.Nodes[0]
	return func() { s.Await("dpkg", func() bool { return first.Has(hostbed.PostinstBegan) }) },
		func() { first.Write(hostbed.PostinstMayEnd, "") }
}
