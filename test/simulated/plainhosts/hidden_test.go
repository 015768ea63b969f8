package plainhosts

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// withVault adds the cluster @vault, which has the hosts of @web. Only Ann and Bob may see it, and its channel is #approvals.
func withVault(b *bubble.Bubble) string {
	vault := strings.Replace(scene.WebConfig(b.Web.Cluster, scene.Approve), "name: web\n",
		"name: vault\n    access: {viewer: [U0ANN], operator: [U0ANN], approver: [U0BOB]}\n", 1)
	return vault + scene.WebConfig(b.Web.Cluster, scene.Prod)
}

// Ann types each command of the catalogue in #prod, without naming @vault. Neither that channel nor Dan learns of it.
func TestNoCommandNamesAHiddenClusterInPublic(t *testing.T) {
	sweep.Slow(t)
	const more = noApproval + `watch: {every: 0}
schedules:
  - {name: nightly, cluster: all, cron: "0 3 1 6 *", command: os status}
  - {name: yearly, cluster: vault, cron: "0 3 1 6 *", command: os reboot}
procedures: [{name: unseal, clusters: [vault], summary: open it, effect: restart, roll: true, steps: [{name: open, run: ["false"]}]}]`
	inPrivate := func(t *testing.T, b *bubble.Bubble, command string) {
		t.Helper()
		if _, err := b.Slack.Say(t.Context(), scene.Ann, scene.Approve, "/als "+command); err != nil {
			t.Fatal(err)
		}
		b.Sleep(time.Minute)
	}
	for situation, prepare := range map[string]func(*testing.T, *bubble.Bubble){
		"drained": func(t *testing.T, b *bubble.Bubble) { inPrivate(t, b, "unseal @vault") },
		"frozen": func(t *testing.T, b *bubble.Bubble) {
			inPrivate(t, b, `freeze --until "in 20 days" --reason unseal @vault`)
		},
		"working": func(t *testing.T, b *bubble.Bubble) {
			b.Web.Takes(30*24*time.Hour, "false")
			inPrivate(t, b, "unseal @vault")
		},
	} {
		t.Run(situation, func(t *testing.T) {
			if situation != "drained" {
				sweep.Nightly(t)
			}
			t.Parallel()
			options := bubble.Options{Nodes: node.Options{Hosts: true}, Config: bubble.Config{Clusters: withVault, More: more}}
			bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
				own := b.Say(scene.Ann, "status @web").Run
				prepare(t, b)
				if !secret.MatchString(b.Slack.Transcript(scene.Approve)) {
					t.Fatalf("nothing has happened on @vault:\n%s", b.Transcript())
				}
				for _, command := range everyCommand(b, own, "web", model.HostsCluster) {
					staysSecret(t, b, command)
				}
				lacks(t, b.Log(), "level=ERROR")
				lacks(t, b.Home(scene.Dan), secret.String())
			})
		})
	}
}

// withALSVault gives the core of @prod the second name @vault, with the access of withVault.
func withALSVault(b *bubble.Bubble) string {
	c := b.Nodes.Config("prod")
	addresses, _ := json.Marshal(c.Addresses)
	reach := fmt.Sprintf("core: %q, user: %s, identity_file: %q, known_hosts: %q, addresses: %s", c.Core, c.User, c.IdentityFile,
		c.KnownHosts, addresses)
	return fmt.Sprintf("  - {name: prod, channel: %s, reads: channel, %s}\n", scene.Prod, reach) +
		fmt.Sprintf("  - {name: vault, channel: %s, access: {viewer: [U0ANN], operator: [U0ANN]}, %s}\n", scene.Approve, reach)
}

// A patch through @vault has left the DEAs with old code.
func TestNoCommandNamesAHiddenALSClusterInPublic(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	config := bubble.Config{Clusters: withALSVault, More: noApproval + "watch: {every: 0}"}
	bubble.Test(t, bubble.Options{Config: config}, func(t *testing.T, b *bubble.Bubble) {
		own := b.Say(scene.Ann, "status @prod").Run
		const patch = "/als patch install dea-memory-usage-reporting --no-restart @vault"
		if _, err := b.Slack.Say(t.Context(), scene.Ann, scene.Approve, patch); err != nil {
			t.Fatal(err)
		}
		b.Sleep(10 * time.Minute)
		staysSecret(t, b, "plan restart dea @prod")
		b.See("will load other code")
		for _, command := range everyCommand(b, own, "prod", model.ALSCluster) {
			if strings.HasSuffix(command, "@prod") {
				staysSecret(t, b, command)
			}
		}
		lacks(t, b.Home(scene.Dan), secret.String())
	})
}

// Ann names only a host, which belongs to a cluster that her channel may not see.
func TestAGuessShowsNoHiddenClusterInPublic(t *testing.T) {
	clusters := func(b *bubble.Bubble) string { return strings.Replace(withVault(b), "name: web1", "name: safe1", 1) }
	options := bubble.Options{Nodes: node.Options{Hosts: true}, Config: bubble.Config{Clusters: clusters}}
	bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
		matches(t, b.Say(scene.Ann, "is safe1 up").Text, "status --node safe1 @vault")
		staysSecret(t, b, "is safe1 up")
	})
}

var secret = regexp.MustCompile(`.*(vault|unseal|their patches \(.?patch install).*`)

// everyCommand returns an example of each command: alone, on a cluster and on @all. Changes come last, because they may end a situation.
func everyCommand(b *bubble.Bubble, run, cluster string, kind model.ClusterKind) (commands []string) {
	last := []string{"schedule run yearly", "schedule pause yearly"}
	withoutCluster := regexp.MustCompile(` @\S+`)
	for _, op := range b.Engine().Commands() {
		command := withoutCluster.ReplaceAllString(cmp.Or(op.Example, op.Name), "")
		command = strings.NewReplacer("k3v9t2", run, "nightly-backup", "nightly").Replace(command)
		forms := []string{command, command + " @" + cluster, command + " @all"}
		switch {
		case op.Name == "unseal":
		case !op.Builtin && !op.Kinds.Has(kind):
			commands = append(commands, command+" @all")
		case op.Effect(model.Request{Operation: op.Name}) == model.Read:
			commands = append(commands, forms...)
		default:
			commands = append(commands, "plan "+command+" @all")
			last = append(last, forms...)
		}
	}
	return append(commands, last...)
}

// staysSecret gives a command as a slash command and as a mention. Dan gives it too, if it has only an answer.
func staysSecret(t *testing.T, b *bubble.Bubble, command string) {
	t.Helper()
	hasRun := b.Say(scene.Ann, command).Run != ""
	if _, err := b.Slack.Say(t.Context(), scene.Ann, scene.Prod, "@alsbot "+command); err != nil {
		t.Fatal(err)
	}
	b.Sleep(10 * time.Second)
	seen := ""
	if !hasRun {
		seen = b.Say(scene.Dan, command).Text + "\n"
	}
	for _, m := range b.Slack.Messages(scene.Prod) {
		if bytes.Contains(m.Blocks, []byte("vault")) || bytes.Contains(m.Blocks, []byte("unseal")) ||
			bytes.Contains(m.Blocks, []byte("their patches (")) {
			seen += m.Text() + "\n" + string(m.Blocks) + "\n"
		}
		for _, file := range m.Files {
			if bytes.Contains(file.Content, []byte("vault")) {
				seen += string(file.Content)
			}
		}
	}
	if leak := secret.FindString(seen); leak != "" {
		t.Fatalf("after `%s`, everybody reads: %s", command, leak)
	}
}
