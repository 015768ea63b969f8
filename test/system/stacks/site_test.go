//go:build full

// Package stacks tests the updates of Compose stacks against real Docker, Compose and a registry. The tests judge by the hosts.
package stacks

import (
	"cmp"
	"flag"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

var suite = flag.String("suite", "bookworm", "the suite of Debian that the hosts run")

func TestMain(m *testing.M) { hostbot.Main(m) }

// These are the versions of Compose that Debian 13 and conda-forge have. The hosts get both from conda-forge.
const (
	debianCompose  = "2.26"
	currentCompose = "5.5"
)

// firstCompose is the program docker-compose of Debian 12.
const firstCompose = "1"

// options describe a site. The zero value is one host with debianCompose, and a registry that needs no login.
type options struct {
	hosts   int
	compose string
	// suite replaces the flag -suite.
	suite string
	// containerd makes Docker use containerd's image store. The hosts then run Debian 13.
	containerd bool
	// login makes the registry private.
	login bool
	// backup has the keys of each cluster's section of that name. By default, all stacks are the only source.
	backup string
	// cluster has more keys of @web, one a line, and config has more keys for the top of the config.
	cluster, config string
	// staging adds the cluster @edge with the host lb1, and stagingCluster has more keys of it.
	staging        bool
	stagingCluster string
}

func (o options) forBot() hostbot.Options {
	debian := cmp.Or(o.suite, *suite)
	if o.containerd {
		debian = "trixie"
	}

	backup := "backup: {" + cmp.Or(o.backup, "sources: [{compose: all}]") + "}\n"
	return hostbot.Options{Hosts: cmp.Or(o.hosts, 1), Systemd: debian, Containers: true, Cluster: backup + o.cluster, Config: o.config,
		Balancer: o.staging, Edge: backup + o.stagingCluster}
}

// site is the cluster @web with a registry. Its hosts begin without images and stacks.
type site struct {
	*hostbot.Bot
	t        *testing.T
	registry *hostbed.Registry
	// web2 and staging are nil unless the options ask for them.
	web1, web2, staging *hostbed.Node
}

// newSite makes the test parallel, and starts the hosts, the registry, the simulated Slack and alsbot.
func newSite(t *testing.T, o options) site {
	t.Helper()
	t.Parallel()
	botOptions := o.forBot()
	botOptions.Program = hostbot.Program(t)
	if o.compose == firstCompose {
		botOptions.Packages = "docker-compose"
	}
	s := site{Bot: hostbot.Start(t, botOptions), t: t}

	s.web1 = s.Nodes[0]
	if o.hosts > 1 {
		s.web2 = s.Nodes[1]
	}
	if o.staging {
		s.staging = s.Nodes[botOptions.Hosts]
	}

	for _, n := range s.Nodes {
		if o.compose != firstCompose {
			n.AddComposeProgram(cmp.Or(o.compose, debianCompose))
		}
		if o.containerd {
			n.UseContainerdStore()
		}
	}

	if o.login {
		s.registry = s.NewPrivateRegistry()
	} else {
		s.registry = s.NewRegistry()
	}
	return s
}

// start starts a stack on a host. The registry's address replaces each REGISTRY in the text of the Compose file.
func (s site) start(n *hostbed.Node, owner, name, compose string) hostbed.Stack {
	s.t.Helper()
	return n.StartStack(owner, name, strings.ReplaceAll(compose, "REGISTRY", s.registry.Address))
}

// do runs a command that needs no approval. It has to end in a state, and with words that match some patterns.
func (s site) do(command string, state runs.State, patterns ...string) runs.Run {
	s.t.Helper()
	return s.Ends(s.Ask(command), state, patterns...)
}

// doApproved is do for a command that Bob has to approve.
func (s site) doApproved(command string, state runs.State, patterns ...string) runs.Run {
	s.t.Helper()
	return s.Ends(s.Approve(s.Ask(command)), state, patterns...)
}
