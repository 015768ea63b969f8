package app_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
)

// withClusters adds clusters that nobody has contacted, from @c00 on, and groups. Only Ann and the approvers see @c01 and @c02.
func withClusters(b *bubble.Bubble, n int) {
	var more strings.Builder
	for i := range n {
		fmt.Fprintf(&more, "  - {name: c%02d, core: 'c%d.invalid:22', user: u, identity_file: %q, known_hosts: %q, channel: %s", i, i,
			b.Nodes.IdentityFile, b.Nodes.KnownHosts, scene.Elsewhere)
		if i == 1 || i == 2 {
			more.WriteString(", access: {viewer: [" + scene.Ann + "]}")
		}
		more.WriteString("}\n")
	}
	b.Reload(bubble.Config{More: more.String() + "watch: {every: 0}\n" +
		"groups: {mixed: [c01, prod], secret: [c01, c02], pair: [prod, fresh], both: [prod, web]}"})
}

func mustMatch(t *testing.T, what, text, pattern string) {
	t.Helper()
	if !regexp.MustCompile(pattern).MatchString(text) {
		t.Errorf("%s doesn't match %q:\n%s", what, pattern, text)
	}
}

func manyClusters(t *testing.T, n int, test func(*testing.T, *bubble.Bubble)) {
	t.Parallel()
	bubble.Test(t, bubble.Options{Fresh: true, Web: true}, func(t *testing.T, b *bubble.Bubble) {
		withClusters(b, n-3)
		test(t, b)
	})
}

// use has a person press a button, or choose from a menu, in a view.
func use(t *testing.T, b *bubble.Bubble, view, element string, values ...string) {
	t.Helper()
	if _, err := b.Slack.PressView(t.Context(), scene.Ann, view, element, values...); err != nil {
		t.Fatal(err)
	}
	b.Sleep(time.Second)
}

func TestFiftyClustersHaveARowEach(t *testing.T) {
	manyClusters(t, 50, func(t *testing.T, b *bubble.Bubble) {
		b.Web.SetDown("web1", true)
		b.Web.SetDown("web2", true)
		b.Web.SetDown("web3", true)
		b.Ended(b.Say(scene.Ann, "status @web").Run, runs.Failed)
		for what, text := range map[string]string{"Home": b.Home(scene.Ann), "clusters": b.Say(scene.Ann, "clusters").Text} {
			mustMatch(t, what, text, `50 clusters: \d+ unreachable[^@]*(.Details of a cluster.*\n)?❌ @\w+ is unreachable since`)
			if rows := regexp.MustCompile(`(?m)^(❌|⚠️|❓|✅) @\w+( is|:|$)`).FindAllString(text, -1); len(rows) != 50 {
				t.Errorf("%s has %d rows:\n%s", what, len(rows), text)
			}
		}
		if table := b.Do("clusters").Table; len(table) != 51 {
			t.Errorf("the command line gets %d rows", len(table)-1)
		}

		// The menu leads to a cluster's buttons, which stay when the page is refreshed.
		home, _ := b.Slack.Home(scene.Ann)
		use(t, b, home.ID, "choose-cluster", "prod")
		b.Ended(b.Say(scene.Ann, "status @prod").Run, runs.Succeeded)
		b.Sleep(time.Minute)
		home, _ = b.Slack.Home(scene.Ann)
		mustMatch(t, "Home", home.Text(), `All 15 roles[^\n]*\n.*Back up`)
		use(t, b, home.ID, "cluster-prod/backup")
		b.See(`Succeeded.*export cluster @prod|export cluster @prod +succeeded`)
	})
}

func TestClustersListsTheGroupsThatAPersonSees(t *testing.T) {
	manyClusters(t, 6, func(t *testing.T, b *bubble.Bubble) {
		mustMatch(t, "Ann's list", b.Say(scene.Ann, "clusters").Text, `@mixed \(@c01, @prod\), @pair \(@prod, @fresh\), @secret \(@c01, @c02\)\.`)
		mustMatch(t, "the command line", b.Do("clusters").Text, `Groups: @both \(@prod, @web\)`)
		dans := b.Say(scene.Dan, "clusters").Text + b.Say(scene.Dan, "clusters @mixed").Text + b.Home(scene.Dan)
		mustMatch(t, "Dan's list", dans, `@mixed \(@prod\)`)
		if hidden := regexp.MustCompile(`secret|c01|c02`).FindString(dans); hidden != "" {
			t.Errorf("Dan learns of %s:\n%s", hidden, dans)
		}
		if pair := b.Say(scene.Dan, "clusters @pair").Text; strings.Contains(pair, "@web") || !strings.Contains(pair, "@prod, @fresh.") {
			t.Errorf("the list of @pair:\n%s", pair)
		}
	})
}

func TestAnUnknownFlagOnAGroupIsBlamedOnTheFlag(t *testing.T) {
	manyClusters(t, 6, func(t *testing.T, b *bubble.Bubble) {
		for _, group := range []string{"both", "pair", "all"} {
			mustMatch(t, "the answer", b.Say(scene.Ann, "patch install --all @"+group).Text, "patch install has no flag --all")
		}
		mustMatch(t, "the answer", b.Say(scene.Ann, "patch install --all @nowhere").Text, "nowhere")
	})
}

func TestAFormOffersTheGroupsThatTakeItsCommand(t *testing.T) {
	manyClusters(t, 6, func(t *testing.T, b *bubble.Bubble) {
		for _, tt := range []struct{ person, operation, want string }{
			{scene.Ann, "status", "both mixed pair secret all"},
			{scene.Dan, "status", "both mixed pair all"},
			{scene.Ann, "patch install", "both mixed pair secret all"},
			{scene.Ann, "export cluster", "mixed pair secret"}, // Plain hosts have no export.
			{scene.Ann, "import cluster", ""},
			{scene.Ann, "backups put", ""}, // A backup belongs to one cluster.
		} {
			by := runs.Principal{Source: runs.FromSlack, ID: tt.person}
			f, err := b.Engine().Form(t.Context(), by, model.Request{Operation: tt.operation, Cluster: "pair"}, scene.Prod)
			var offered []string
			for _, g := range f.Groups {
				offered = append(offered, g.Value)
			}
			if err != nil || strings.Join(offered, " ") != tt.want || (f.Request.Cluster == "pair") != (tt.want != "") {
				t.Errorf("%s of %s: %q with @%s chosen, %v", tt.operation, tt.person, offered, f.Request.Cluster, err)
			}
		}
	})
}

func TestAFormPreviewsAChangeOnAGroup(t *testing.T) {
	manyClusters(t, 6, func(t *testing.T, b *bubble.Bubble) {
		submit := func() string {
			if _, err := b.Slack.Submit(t.Context(), scene.Ann, nil); err != nil {
				t.Fatal(err)
			}
			b.Sleep(time.Minute)
			modal, _ := b.Slack.Modal(scene.Ann)
			return modal.Text()
		}
		b.Say(scene.Ann, "")
		for _, choice := range [][2]string{{"operation", "patch install"}, {"cluster/value", "both"}} {
			modal, _ := b.Slack.Modal(scene.Ann)
			use(t, b, modal.ID, choice[0], choice[1])
		}
		if modal, _ := b.Slack.Modal(scene.Ann); strings.Contains(modal.Text(), "Node") {
			t.Errorf("the form of a group asks for a node:\n%s", modal.Text())
		}
		mustMatch(t, "the preview", submit(), `(?s)patch install @both\nOne cluster after the other: @prod, @web\..*First: @prod\nInstall `)
		submit()
		if all := b.Runs(); !slices.ContainsFunc(all, func(r runs.Run) bool { return r.Request.Group == "both" }) {
			t.Errorf("the form has started no run on the group:\n%s", b.Transcript())
		}
	})
}
