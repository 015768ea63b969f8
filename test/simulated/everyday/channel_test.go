package everyday

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
)

func TestAReadCoversTheClustersOfItsChannel(t *testing.T) {
	play(t, "", func(m team) {
		m.matches(m.read("status"), `@staging.*web3  works.*@production.*web1  works.*web2  works`)
		m.Web.SetDown("web2", true)
		m.Sleep(time.Minute)
		id := m.ask(scene.Ann, "status")
		m.matches(m.See(`web2  unreachable.*run `+id).Text(), `@production.*web2.*@staging`)
	})
}

func TestAHostOrAnIDImpliesItsCluster(t *testing.T) {
	play(t, "", func(m team) {
		backup := m.Ended(m.ask(scene.Ann, "backup --node web3"), runs.Succeeded)
		for command, want := range map[string]string{
			"logs nginx --node web1":                             "production",
			"restart nginx --node web3":                          "staging",
			"os patch --node web1,web2":                          "production",
			"restore latest --file /srv/shop --node web3":        "staging",
			"restore " + backup.ID + " --file /srv/shop/nothing": "staging",
		} {
			if r := m.Run(m.ask(scene.Ann, command)); r.Request.Cluster != want {
				t.Errorf("`%s` became `%s`", command, r.Text)
			}
		}
		m.matches(m.refused(scene.Ann, "logs nginx --node wbe1"), "there is no host wbe1.*Did you mean .?web1")
		m.matches(m.refused(scene.Ann, "restart nginx --node web1,web3"), "in different clusters")
	})
}

func TestNoChangeGuessesBetweenTwoClusters(t *testing.T) {
	play(t, "", func(m team) {
		for _, command := range []string{"patch install", "backup", "os reboot", "restart nginx", "restore latest", "os patch"} {
			m.matches(m.refused(scene.Ann, command), `Nothing started.*\[[^]]*@staging.*\[[^]]*@production`)
		}
		m.Press(scene.Ann, "Patch @production", "")
		if r := m.Runs()[0]; r.Text != "os patch @production" || r.State != runs.Awaiting {
			t.Errorf("the button has made `%s`, which is %s", r.Text, r.State)
		}
		m.lacks(m.refused(scene.Dan, "os patch"), `\[Patch`) // Dan operates neither.
	})
}

func TestAHostThatTwoClustersHaveImpliesNeither(t *testing.T) {
	t.Parallel()
	clusters := func(b *bubble.Bubble) string {
		return cluster(b, "shop", "", "web1", "web2") + cluster(b, "mail", "", "web1")
	}
	playWith(t, bubble.Options{Nodes: node.Options{Hosts: true}, Config: bubble.Config{Clusters: clusters}}, func(m team) {
		m.matches(m.refused(scene.Ann, "restart nginx --node web1"), "Add @shop or @mail")
	})
}

func TestAChangeLeavesItsChannelOnlyWithAPress(t *testing.T) {
	play(t, ", channel: "+scene.Approve, func(m team) {
		m.matches(m.refused(scene.Ann, "restart nginx --node web1"), `Add @production.*\[Restart nginx`)
	})
}

func TestNobodyLearnsOfAHiddenClusterOfTheChannel(t *testing.T) {
	play(t, ", access: {viewer: [U0CAT], operator: [U0CAT], approver: [U0BOB]}", func(m team) {
		seen := m.read("status") + m.read("backups") + m.Home(scene.Ann) + m.refused(scene.Ann, "help")
		seen += m.refused(scene.Ann, "os patch") // She may mean the cluster that she can't see, so this still needs a press.
		m.lacks(seen+m.Transcript(), "production|web1|web2")
		hidden, unknown := m.refused(scene.Ann, "logs nginx --node web1"), m.refused(scene.Ann, "logs nginx --node web7")
		if strings.ReplaceAll(unknown, "web7", "web1") != hidden {
			t.Errorf("a hidden host differs from an unknown one:\n%s\n%s", hidden, unknown)
		}
	})
}

func TestALSAndPlainHostsShareAChannel(t *testing.T) {
	t.Parallel()
	playWith(t, bubble.Options{Web: true}, func(m team) {
		m.matches(m.read("patch status"), `@prod.*@web|@web.*@prod`)
		m.read("status")
		m.matches(m.read("logs nginx"), `logs nginx @web`)
		m.matches(m.refused(scene.Ann, "patch install"), `Add @prod or @web`)
		if r := m.Run(m.ask(scene.Ann, "maintenance on")); r.Request.Cluster != "prod" {
			t.Errorf("a command of ALS became `%s`", r.Text)
		}
	})
}

func TestUnfreezeOffersTheClustersThatStayFrozen(t *testing.T) {
	play(t, "", func(m team) {
		m.Say(scene.Ann, `freeze --until "in 2 days" --reason sale @all`)
		answer := m.Say(scene.Ann, "unfreeze @staging").Text
		m.matches(answer, `@production.*\[`)
		button := answer[strings.LastIndex(answer, "[")+1 : strings.LastIndex(answer, "]")]
		m.Press(scene.Ann, button, "@production")
		m.matches(m.Say(scene.Ann, "unfreeze").Text, "Nothing is frozen")
	})
}

func TestWhatANewcomerTypesLeadsOnWithOnePress(t *testing.T) {
	play(t, "", func(m team) {
		m.matches(m.refused(scene.Ann, "install updates"), `os patch @staging or /als os patch @production`)
		m.refused(scene.Ann, "os patch staging")
		m.Press(scene.Ann, "Patch @staging", "")
		if r := m.Runs()[0]; r.Text != "os patch @staging" {
			t.Errorf("the button has made `%s`", r.Text)
		}
	})
}

// ALS clusters often have the same private addresses, and the config needn't list them.
func TestAnAddressImpliesNoClusterWhileAnotherMayHaveIt(t *testing.T) {
	t.Parallel()
	for _, channel := range []string{scene.Prod, scene.Approve} {
		clusters := func(b *bubble.Bubble) string {
			c := b.Nodes.Config("prod")
			login := fmt.Sprintf("user: %s, identity_file: %q, known_hosts: %q", c.User, c.IdentityFile, c.KnownHosts)
			return fmt.Sprintf("  - {name: prod, channel: %s, core: %q, %s}\n", scene.Prod, c.Core, login) +
				fmt.Sprintf("  - {name: other, channel: %s, core: other.invalid, addresses: {10.0.0.12: 'dea.invalid:22'}, %s}\n", channel, login)
		}
		playWith(t, bubble.Options{Config: bubble.Config{Clusters: clusters, More: "watch: {every: 0}"}}, func(m team) {
			const command = "restart dea --node 10.0.0.12"
			if channel == scene.Prod {
				m.matches(m.refused(scene.Ann, command), "Add @prod or @other")
			} else if r := m.Run(m.ask(scene.Ann, command)); r.Request.Cluster != "prod" {
				m.t.Errorf("in the channel of @prod, it became `%s`", r.Text)
			}
		})
	}
}
