package plainhosts

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"filippo.io/age"

	"alsbot/executor"
	"alsbot/internal/backup/copies/s3test"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// uploads is a team whose host web1 has files in /srv/shop.
type uploads struct {
	*bubble.Bubble
	t *testing.T
}

func oneHostWithSources(backup, more string) bubble.Options {
	options := withSources("", "band: 0.000001, "+backup, more)
	options.Nodes.Nodes = []node.Spec{{IP: "web1"}}
	return options
}

// sh runs a script in web1's /srv/shop. $backups is that host's backup directory.
func (u uploads) sh(script string) string {
	u.t.Helper()
	cmd := exec.Command("bash", "-ec", `sudo() { "$@"; }; backups=$1; `+script, "bash", u.Web.Path("web1", "/var/backups/alsbot"))
	cmd.Dir = u.Web.Path("web1", "/srv/shop")
	out, err := cmd.CombinedOutput()
	if err != nil {
		u.t.Fatalf("%s: %v: %s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

// night takes a backup, lets a day pass, and returns the backup's ID.
func (u uploads) night() string {
	u.t.Helper()
	r := ends(u.t, u.Bubble, "backup", runs.Succeeded, "")
	u.Sleep(day)
	return runs.NewBackups(&r)[0]
}

// paste runs the commands of a result that put the file in place and clean up. Slack has to show them whole.
func (u uploads) paste(r runs.Run) {
	u.t.Helper()
	u.Sleep(time.Minute)
	for _, command := range r.Next.Commands[:2] {
		if !strings.Contains(u.Transcript(), command) {
			u.t.Errorf("Slack doesn't show %s:\n%s", command, u.Transcript())
		}
		u.sh(command)
	}
	u.isClean()
}

func (u uploads) isClean() {
	u.t.Helper()
	matches(u.t, u.sh(`find "$backups" -mindepth 1 -type d`), "^$")
}

func TestAPhotoThatWasDeletedThreeNightsAgoComesBack(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	s3 := s3test.StartForBubble(t)
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	withKeys := func(identity string) bubble.Options {
		return oneHostWithSources(fmt.Sprintf(`fetch: "s3://als/web", age_recipients: [%s], %s`, key.Recipient(), identity), fmt.Sprintf(
			"s3: {endpoint: %q, region: us-east-1, path_style: true, access_key: tester, secret_key: testsecret}", s3.Config.Endpoint))
	}
	bubble.Test(t, withKeys(""), func(t *testing.T, b *bubble.Bubble) {
		u := uploads{b, t}
		const photo = `"/srv/shop/2026/Käse & Brot [1].jpg"`
		u.sh(`mkdir -m 750 2026; echo draft >'2026/Käse & Brot [1].jpg'; echo other >2026/other.jpg`)
		u.night()
		u.sh(`echo final >'2026/Käse & Brot [1].jpg'`)
		last := u.night()
		u.sh(`rm -r 2026 "$backups"/*.t[ag]*`)
		for range 3 {
			u.night()
		}

		whole := b.Say(scene.Ann, "restore latest --of "+photo).Run
		b.Press(scene.Bob, "Approve", whole)
		if _, err := b.Slack.Submit(t.Context(), scene.Bob, map[string][]string{"name": {"web"}}); err != nil {
			t.Fatal(err)
		}
		matches(t, b.Ended(whole, runs.Failed).Verdict.Summary, "backup of 2027-01-15 .* doesn't have")
		b.Press(scene.Ann, "Search the backups", whole)
		b.See("missing in 3 backups.*" + last + ".* couldn't be searched.*no key.*age_identity")
		u.isClean()

		b.Reload(withKeys("age_identity: " + key.String()).Config)
		found := ends(t, b, "restore latest --file "+photo, runs.Succeeded, "backup of 2027-01-12 .*missing in 3 newer backups")
		u.sh("test ! -e 2026")
		u.paste(found)
		matches(t, u.sh("stat -c %a 2026; cat 2026/*"), "^750\nfinal$")
	})
}

func TestAPathThatCannotBeRestoredGetsItsCause(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	bubble.Test(t, withSources("", "", ""), func(t *testing.T, b *bubble.Bubble) {
		u := uploads{b, t}
		ends(t, b, "restore latest --file /srv/shop/a", runs.Failed, "no backup of files")
		u.sh("mkdir empty v1; echo a >v1/a; ln -s v1 current; ln -s ../../out out; echo rows | tee app.db >app.db-wal")
		id := u.night()
		for words, cause := range map[string]string{
			"/srv/shopping/a":         "have only /srv/shop",
			"/srv/shop/../a":          `can't contain "\.\."`,
			"/srv/shop/*.jpg":         "no wildcards",
			"/srv/shop/v1/?":          "no wildcards",
			"/srv/shop/app.db":        "in the journal beside it",
			"-rf":                     "needs a whole path",
			"a.jpg":                   "needs a whole path",
			"/":                       "one file or folder",
			"/srv/shop/v":             "missing in 1 backup of web1",
			"/srv/shop/empty/":        "empty",
			"/srv/shop/out":           "only a link .* outside the backup",
			"/srv/shop/out/a":         "only a link .* outside the backup",
			"/srv/shop/v1/a --beside": "--beside is for a database",
			"/srv/shop/v1/a --of db":  "no backup of db",
		} {
			ends(t, b, "restore latest --node web1 --file "+words, runs.Failed, cause)
		}
		matches(t, b.Say(scene.Ann, "restore latest --file /srv/shop/a b.jpg").Text, "in quotes")
		matches(t, b.Say(scene.Ann, "restore "+id+" /srv/shop/a").Text, "write --file /srv/shop/a")
		u.isClean()

		u.sh("echo b >v1/a")
		hosts := ends(t, b, "restore latest --file /srv/shop/current/a", runs.Failed, "3 hosts")
		link := ends(t, b, hosts.Offers()[0], runs.Failed, "only a link to v1")
		u.paste(ends(t, b, link.Offers()[0], runs.Succeeded, ""))
		matches(t, u.sh("cat v1/*"), "^a$")

		u.sh("mv v1 v2; ln -s empty v1")
		matches(t, ends(t, b, "restore latest --node web1 --file /srv/shop/v1/a", runs.Succeeded, "").Next.Text, "^A folder .* has become a link")
		u.sh(`rm -r v1 "$backups"/restored-*; mv v2 v1`)

		// Only another host needs approval.
		ends(t, b, "restore "+id+" --file /srv/shop/v1/a --node web1", runs.Succeeded, "same contents")
		other := b.Say(scene.Ann, "restore "+id+" --file /srv/shop/v1/a --node web2").Run
		b.Press(scene.Bob, "Approve", other)
		if _, err := b.Slack.Submit(t.Context(), scene.Bob, map[string][]string{"name": {"web"}}); err != nil {
			t.Fatal(err)
		}
		b.Ended(other, runs.Succeeded)
		if _, err := os.Stat(b.Web.Path("web2", "/var/backups/alsbot/restored-"+other) + b.Web.Path("web1", "/srv/shop/v1/a")); err != nil {
			t.Error(err)
		}
	})
}

// lateAnswer is a runner whose hosts unpack a file, and then take an hour to answer while isSlow is set.
type lateAnswer struct {
	executor.Runner
	isSlow *atomic.Bool
}

func (l lateAnswer) Exec(ctx context.Context, t executor.Target, argv []string, out io.Writer) (int, error) {
	status, err := l.Runner.Exec(ctx, t, argv, out)
	if l.isSlow.Load() && slices.Contains(argv, "unpack") {
		select {
		case <-ctx.Done():
			return 0, ctx.Err()
		case <-time.After(time.Hour):
		}
	}
	return status, err
}

func TestASearchOutlastsARestartAndEndsWithACancel(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	nas := t.TempDir()
	var isSlow atomic.Bool
	options := oneHostWithSources(fmt.Sprintf("encrypt: false, fetch: %q", nas), "")
	options.Between = func(nodes executor.Runner) executor.Runner { return lateAnswer{nodes, &isSlow} }
	bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
		u := uploads{b, t}
		u.sh("echo old >a")
		u.night()
		u.sh("echo new >a")
		newer := u.night()
		u.sh("rm a")
		u.night()

		isSlow.Store(true)
		id := b.Say(scene.Ann, "restore latest --file /srv/shop/a").Run
		b.See(`search the backup of 2027-01-12 [^\n]*2 of 3`)
		b.Say(scene.Ann, "cancel "+id)
		b.Ended(id, runs.Cancelled)
		u.isClean()

		id = b.Say(scene.Ann, "restore latest --file /srv/shop/a").Run
		b.Sleep(time.Minute)
		b.Stop()
		isSlow.Store(false)
		b.Start()
		u.paste(b.Ended(id, runs.Succeeded))
		matches(t, u.sh("cat a; rm a"), "^new$")

		// The newer version is damaged on its host and in its copy.
		copies, _ := filepath.Glob(nas + "/*" + newer + "*")
		u.sh(`for f in "$(ls -t "$backups"/*.t[ag]* | sed -n 2p)" ` + copies[0] + `; do printf x | dd of="$f" conv=notrunc; done`)
		u.paste(ends(t, b, "restore latest --file /srv/shop/a", runs.Succeeded,
			"newer version may exist.*"+newer+".*web1 is altered.*is altered"))
		matches(t, u.sh("cat a"), "^old$")
	})
}

func TestRetentionKeepsWhatAWaitingSearchNeeds(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	bubble.Test(t, oneHostWithSources("keep: {last: 2, daily: 0, weekly: 0, monthly: 0}", ""), func(t *testing.T, b *bubble.Bubble) {
		u := uploads{b, t}
		u.sh("echo a >a")
		u.night()
		u.sh("rm a")
		u.night()
		id := b.Say(scene.Ann, `restore latest --file /srv/shop/a --at "in 30 hours"`).Run
		b.Sleep(time.Minute)
		u.night()
		u.night()
		u.paste(b.Ended(id, runs.Succeeded))
		u.night()
		matches(t, u.sh(`cat a; ls "$backups" | wc -l`), "^a\n2$")
	})
}
