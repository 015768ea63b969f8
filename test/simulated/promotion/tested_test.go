package promotion

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

var unwatched = bubble.Config{More: "watch: {every: 0}"}

// installsNothing checks that a command succeeds without asking anybody.
func (m team) installsNothing(command, pattern string) {
	m.t.Helper()
	r := m.Ended(m.Say(scene.Ann, command).Run, runs.Succeeded)
	m.says(r.Verdict.Summary+" "+r.Verdict.Next.Text, "Nothing was installed, although updates are waiting.*"+pattern)
}

func TestOnlyPatchesThatHaveRunForLongEnoughPass(t *testing.T) {
	withTeam(t, bubble.Options{Config: unwatched}, func(m team) {
		const command = "patch install --tested-on @fresh --tested-for 2h @prod"
		m.do("patch install one @fresh")
		m.installsNothing(command, `untested: two \(not yet on @fresh\); one \(tested for less than 2 h\).*patch install @prod`)
		m.Sleep(30 * time.Minute)
		m.do("patch install two @fresh")
		m.Sleep(100 * time.Minute)

		m.Say(scene.Ann, "status @fresh") // Otherwise the outage would begin with the last installation.
		m.must(m.Fresh.Fault("down", "yes"))
		m.installsNothing(command, "can't confirm any test on @fresh.*retry")
		m.must(m.Fresh.Fault("down", ""))

		id, text := m.request(command)
		m.says(text, "Install one.*untested: two.*Running on @fresh since 2027-01-11 09:0")
		m.Sleep(40 * time.Minute)
		m.offer(m.Nodes, "one", "two", "three")
		m.approve(id, runs.Succeeded)
		m.has("one")

		id, _ = m.request(command)
		m.do("patch revert two @fresh")
		m.says(m.approve(id, runs.Void).Why(), "two is no longer tested on @fresh")
	})
}

func TestAPatchCountsFromTheRestartOfItsRoles(t *testing.T) {
	withTeam(t, bubble.Options{Config: unwatched}, func(m team) {
		m.Ended(m.Say(scene.Ann, "patch install --no-restart @fresh").Run, runs.Succeeded)
		m.installsNothing("patch install --tested-on fresh @prod", "untested: one, two")
		m.do("restart dea @fresh")
		m.do("patch install --tested-on fresh @prod")
		m.has("one two")
	})
}

func TestATestThatCannotWorkIsRefused(t *testing.T) {
	hidden := bubble.Config{Cluster: "access: {viewer: [S0LEADS], operator: [S0LEADS]}"}
	withTeam(t, bubble.Options{Web: true, Config: hidden}, func(m team) {
		for flags, want := range map[string]string{
			"--tested-on fresh":                  "@fresh itself",
			"--tested-on web":                    "another kind",
			"--tested-on web --like abc":         "both choose",
			"--tested-on prod":                   "names no cluster",
			"--tested-on nowhere":                "names no cluster",
			"--tested-for 2d":                    "needs --tested-on",
			"--tested-on web --tested-for 2dais": "such as 2d",
		} {
			m.refused("patch install @fresh "+flags, want)
		}
	})
}

// configOfTheManual returns the README's config, from its defaults on, for the simulated hosts. Those have files and no database.
func configOfTheManual(t *testing.T) bubble.Config {
	t.Helper()
	page, err := os.ReadFile("../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	parts := regexp.MustCompile("(?s)(defaults:.*)clusters:\n(.*?)```").FindStringSubmatch(scene.WithAgeKey(string(page)))
	return bubble.Config{More: "watch: {every: 0}", Clusters: func(b *bubble.Bubble) string {
		b.Web.ReplayApt()
		host := func(name string) string { return fmt.Sprintf("{name: %s, address: %q}", name, b.Web.Addr(name)) }
		production := regexp.MustCompile(`\{name: web1.*\}`).FindString(parts[2])
		return strings.NewReplacer("stage1", host("web1"), production, host("web2")+", "+host("web3"),
			"{postgresql: all, on: db1}, {paths: [/etc]}", "{paths: [/srv/shop]}", "/mnt/nas/alsbot", t.TempDir(),
			"deploy", b.Web.User, "/etc/alsbot/id_ed25519", b.Web.IdentityFile, "/etc/alsbot/known_hosts", b.Web.KnownHosts,
			"C0OPS", scene.Prod).Replace(parts[2] + parts[1])
	}}
}

func TestTheWeekOfTheManual(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	saturday := bubble.Monday.Add(-2 * day)
	options := bubble.Options{Now: saturday, Nodes: node.Options{Hosts: true}, Config: configOfTheManual(t)}
	bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
		m := team{b, t}
		m.setPackages(m.Web, update("openssl", "1", "2"), update("curl", "1", "2"), update("redis", "1", "2"))
		m.must(m.Web.SetPackages("web1", []node.Package{update("openssl", "1", "2"), update("curl", "1", "1")}))
		m.Sleep(3 * day)
		m.must(m.Web.SetPackages("web1", []node.Package{update("openssl", "2", "2"), update("curl", "1", "2")}))

		id := m.at(saturday.Add(4*day), "patching", runs.Awaiting)
		m.See("Install openssl and redis on @production.*redis goes out untested.*untested: curl.*Running on @staging since 2027-01-10")
		m.Press(scene.Bob, "Approve", "run "+id)
		m.at(saturday.Add(5*day), "patching", runs.Succeeded)
		packages, err := m.Web.Packages("web3")
		m.must(err)
		m.says(fmt.Sprint(packages), "openssl 2.*curl 1.*redis 2")
		if backup := m.runsOf("backup")[4]; backup.State != runs.Succeeded || backup.Ended.After(m.Run(id).Started) {
			t.Errorf("the backup of the night is %s at %s, and should have succeeded first", backup.State, backup.Ended)
		}
		m.installsNothing("os patch --tested-on staging --tested-for 2d @production", "untested: curl.*os patch curl")
	})
}

func TestARunForLaterDropsAPatchThatIsNoLongerTested(t *testing.T) {
	sweep.Slow(t)
	withTeam(t, bubble.Options{Config: unwatched}, func(m team) {
		m.do("patch install @fresh")
		id, text := m.request("patch install --tested-on fresh --tested-for 1 hour 30m --at 2h @prod")
		m.says(text, "Install one and two")
		m.Press(scene.Bob, "Approve", "run "+id)
		m.do("patch revert two @fresh")
		m.Sleep(3 * time.Hour)
		r := m.Ended(id, runs.Succeeded)
		m.says(r.Verdict.Summary+r.Next.Text, "Installed: one.*untested: two.*patch install two @prod")
		m.has("one")
	})
}

func TestARoleThatWasDownSetsThePatchesTimeBack(t *testing.T) {
	sweep.Slow(t)
	withTeam(t, bubble.Options{}, func(m team) {
		const command = "patch install --tested-on fresh --tested-for 2h @prod"
		m.do("patch install @fresh")
		m.Sleep(3 * time.Hour)
		m.do("stop dea @fresh")
		m.installsNothing(command, "@fresh isn't healthy")
		m.do("start dea @fresh")
		m.Sleep(time.Hour)
		m.installsNothing(command, "tested for less than 2 h")
		m.Sleep(70 * time.Minute)
		m.do(command)
	})
}

func TestANewPatchEndsARunForLaterOnlyIfRolesWouldRestartMoreOften(t *testing.T) {
	withTeam(t, bubble.Options{Config: unwatched}, func(m team) {
		id, _ := m.request("patch install --at 1h @prod")
		m.Press(scene.Bob, "Approve", "run "+id)
		m.Sleep(time.Minute)
		m.offer(m.Nodes, "one", "two", "three")
		m.Sleep(2 * time.Hour)
		m.says(m.Ended(id, runs.Void).Why(), "restart more than once")
		m.has("")
	})
}

func TestProductionDoesNotOfferItsPatchesToAnEarlierStage(t *testing.T) {
	const prodFirst = "groups: {both: [prod, fresh]}\n"
	const weekly = `schedules: [{name: weekly, cluster: prod, cron: "0 3 * * Thu", command: patch install --tested-on fresh}]`
	for name, row := range map[string]struct{ config, next string }{
		"no order":    {next: "fresh"},
		"prod first":  {config: prodFirst, next: "fresh"},
		"fresh first": {config: "groups: {both: [fresh, prod]}"},
		"a schedule":  {config: prodFirst + weekly},
	} {
		t.Run(name, func(t *testing.T) {
			withTeam(t, bubble.Options{Config: bubble.Config{More: row.config}}, func(m team) {
				if got := m.Engine().Promotion(t.Context(), m.Run(m.do("patch install @prod"))).Next; got != row.next {
					t.Errorf("the result offers the same on %q, and should on %q", got, row.next)
				}
			})
		})
	}
}

func TestAPatchThatAppearsDuringTheHooksIsNotInstalled(t *testing.T) {
	const hook = "hooks: [{around: patch install, before: [{name: wait, run: [sleep, '0']}]}]"
	withTeam(t, bubble.Options{Config: bubble.Config{More: hook}}, func(m team) {
		m.must(m.Nodes.Update(func(s *node.State) { s.Patches[1].Roles = []string{"router"} }))
		m.Nodes.Takes(5*time.Minute, "sleep")
		id, _ := m.request("patch install --at 10m @prod")
		m.Press(scene.Bob, "Approve", "run "+id)
		m.Sleep(11 * time.Minute)
		m.offer(m.Nodes, "one", "two", "three")
		m.Sleep(10 * time.Minute)
		m.says(m.Ended(id, runs.Failed).Why(), "while the hooks ran: other updates are waiting now")
		m.has("")
	})
}

func TestNoCommandIsOfferedForASuspectPatch(t *testing.T) {
	withTeam(t, bubble.Options{Config: unwatched}, func(m team) {
		m.must(m.Fresh.Fault("fatal", "dea"))
		id, _ := m.request("patch install one @fresh")
		m.approve(id, runs.Failed)
		m.installsNothing("patch install --tested-on fresh @prod", `one \(suspect on @fresh\).*type .patch install two @prod.\.$`)
	})
}
