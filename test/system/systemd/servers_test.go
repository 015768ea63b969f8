//go:build full

package systemd

import (
	"testing"

	"alsbot/internal/runs"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// This file has the hosts for the tests of services. They have no drain steps and no health check, as with the config of `alsbot init`.

// Keys of a cluster. Most tests shorten the observation, which changes nothing but their duration.
const (
	asInitWrites = ""
	brief        = "roll: {observe: 3s}\n"
)

const postgres = "postgresql@15-main"

// newPlainSite starts hosts with nginx, and newServers those that have PostgreSQL too.
func newPlainSite(t *testing.T, hosts int, keys string) site {
	t.Helper()
	return newSiteWith(t, hostbot.Options{Hosts: hosts, Cluster: keys, Systemd: suite})
}

func newServers(t *testing.T, hosts int, keys string) site {
	t.Helper()
	return newSiteWith(t, hostbot.Options{Hosts: hosts, Cluster: keys, Systemd: suite, Servers: true})
}

// ignore restarts alsbot with some entries in roll.ignore.
func (s site) ignore(entries string) {
	s.t.Helper()
	s.Reconfigure(hostbot.Options{Hosts: len(s.Nodes), Cluster: "roll: {observe: 3s, ignore: [" + entries + "]}\n"})
}

func (s site) onEach(script string) {
	s.t.Helper()
	for _, host := range s.Nodes {
		host.Run(script)
	}
}

// publishRebooting publishes a version of libshop that asks for a reboot.
func (s site) publishRebooting(version string) {
	s.t.Helper()
	library := s.library(version)
	library.Reboot = true
	s.Publish(hostbed.Security, library)
}

// installRebooting installs a package that asks for a reboot when it is updated. Its scripts are then the same as those of its update.
func (s site) installRebooting(p hostbed.Package) {
	s.t.Helper()
	p.Reboot = true
	s.Install(p)
}

// publishDoing publishes a version of libshop whose installation runs a script.
func (s site) publishDoing(version, script string) {
	s.t.Helper()
	library := s.library(version)
	library.Postinst = script
	s.Publish(hostbed.Security, library)
}

// have checks the version of a package on each host.
func (s site) have(name string, versions ...string) {
	s.t.Helper()
	for i, host := range s.Nodes {
		if has := host.Versions()[name]; has != versions[i] {
			s.t.Errorf("%s has %s %s, and should have %s", host.Name, name, has, versions[i])
		}
	}
}

// fails requests and approves a command that has to fail, and returns its run.
func (s site) fails(command string, patterns ...string) (id string) {
	s.t.Helper()
	id = s.Approve(s.Ask(command))
	s.warns(s.ends(id, runs.Failed), patterns...)
	return id
}

// refuses checks that a command fails before anybody is asked.
func (s site) refuses(command string, patterns ...string) {
	s.t.Helper()
	r := s.Until(s.Ask(command), func(r runs.Run) bool { return r.State == runs.Awaiting })
	if r.State != runs.Failed || !r.Started.IsZero() {
		s.t.Fatalf("%s is %s, and should be refused", command, r.State)
	}
	s.t.Logf("%s: %s %s", command, r.Why(), r.Next)
	s.says(r.Why()+" "+r.Next.Text, patterns...)
}

// request checks what approvers read about a command, and approves it.
func (s site) request(command string, patterns ...string) (id string) {
	s.t.Helper()
	id = s.Ask(command)
	text := s.Request(id).Text()
	s.t.Logf("the request:\n%s", text)
	s.says(text, patterns...)
	return s.Approve(id)
}
