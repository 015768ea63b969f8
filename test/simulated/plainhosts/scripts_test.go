package plainhosts

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/store"
)

func TestAShortPlanCanBeApprovedAtOnce(t *testing.T) {
	sweep.Nightly(t)
	bubble.Test(t, onlyHosts(""), func(t *testing.T, b *bubble.Bubble) {
		b.Slack.ForbidUploads("blocked_file_type")
		for command, shown := range map[string]string{
			"restart cron":         `alsbot-service restart cron.service.*nginx runs, on web1, web2, web3\s+systemctl is-active nginx`,
			"os patch --node web1": `apt-install install \S+=.*only if the node says that it needs a reboot`,
		} {
			uploads := b.Slack.Calls("files.getUploadURLExternal")
			id := b.Say(scene.Ann, command).Run
			request := b.See(`\[Approve\].*run ` + id)
			matches(t, request.Text(), shown)
			if b.Slack.Calls("files.getUploadURLExternal") != uploads || strings.Contains(b.Transcript(), "whole plan") {
				t.Errorf("%s has needed more than its request:\n%s", command, b.Transcript())
			}
			matches(t, b.Do("run "+id).Pre, "the script is:")
			b.PressOn(scene.Bob, "Approve", request)
			b.Sleep(20 * time.Minute)
			b.Ended(id, runs.Succeeded)
		}
	})
}

// damageScripts stops alsbot, and changes each stored script. If change returns nil, the script is removed.
func damageScripts(b *bubble.Bubble, change func(text []byte) []byte) {
	b.UpdateStore(func(tx store.Tx) error {
		changed := map[string][]byte{}
		err := tx.Scan("scripts", "", "", false, func(hash string, text []byte) bool {
			changed[hash] = change(text)
			return true
		})
		for hash, text := range changed {
			err = errors.Join(err, tx.Delete("scripts", hash))
			if text != nil {
				err = errors.Join(err, tx.Put("scripts", hash, text))
			}
		}
		return err
	})
}

func TestARunWithADamagedScriptDoesNotStart(t *testing.T) {
	sweep.Slow(t)
	for name, change := range map[string]func([]byte) []byte{
		"missing": func([]byte) []byte { return nil },
		"altered": func(text []byte) []byte { return append([]byte("sudo -n systemctl stop nginx\n"), text...) },
	} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, onlyHosts(""), func(t *testing.T, b *bubble.Bubble) {
				if err := b.Web.StopService("web1", "cron"); err != nil {
					t.Fatal(err)
				}
				approved := b.Say(scene.Ann, "restart cron --node web1 --at 09:30").Run
				b.Press(scene.Bob, "Approve", approved)
				asking := b.Say(scene.Ann, "restart nginx --node web2").Run
				b.Sleep(time.Minute)
				damageScripts(b, change)
				b.Start()
				b.Sleep(time.Hour)

				const why = `script alsbot-\w+ \(\w{12}\) is missing from alsbot's store, or was altered there. Nothing changed`
				matches(t, b.Ended(approved, runs.Failed).Why(), why)
				matches(t, b.Ended(asking, runs.Void).Why(), why)
				if lost := b.Web.LostServices("web1"); len(lost) != 1 || !strings.HasPrefix(lost[0], "cron") {
					t.Errorf("on web1, these services are down: %q", lost)
				}
				matches(t, b.Do("runs").Pre, approved)

				b.Press(scene.Ann, "Retry", approved)
				b.Sleep(time.Minute)
				again := b.Runs()[0].ID
				b.Press(scene.Bob, "Approve", again)
				b.Ended(again, runs.Succeeded)
				if lost := b.Web.LostServices("web1"); len(lost) > 0 {
					t.Errorf("after the retry, these services are down on web1: %q", lost)
				}
			})
		})
	}
}

func TestADamagedScriptStopsARollAndSaysHowFarItCame(t *testing.T) {
	sweep.Slow(t)
	bubble.Test(t, onlyHosts(""), func(t *testing.T, b *bubble.Bubble) {
		b.Web.Takes(time.Minute, "rm", "-f", "draining")
		id := b.Say(scene.Ann, "restart cron").Run
		b.Press(scene.Bob, "Approve", id)
		b.Sleep(10 * time.Second) // The first host is joining the pool again.
		damageScripts(b, func([]byte) []byte { return nil })
		b.Start()
		matches(t, b.Ended(id, runs.Lost).Why(), `on web1 finished: .*missing from alsbot's store.*web2 and web3`)

		b.Sleep(2 * time.Minute)
		b.Say(scene.Ann, "acknowledge "+id)
		again := b.Say(scene.Ann, "retry "+id).Run
		b.Press(scene.Bob, "Approve", again)
		b.Sleep(10 * time.Minute)
		b.Ended(again, runs.Succeeded)
		for _, host := range []string{"web1", "web2", "web3"} {
			if _, err := os.Stat(filepath.Join(b.Web.Home(host), "draining")); err == nil || len(b.Web.LostServices(host)) > 0 {
				t.Errorf("after the retry, %s is drained or lacks a service", host)
			}
		}
	})
}

// alsbot plans again after the hooks, and a new version has other scripts by then.
func TestARunKeepsItsScriptsIfAlsbotIsUpdatedDuringAHook(t *testing.T) {
	sweep.Slow(t)
	const hook = `hooks: [{around: %s, before: [{name: warn, on: %s, run: ["true", warn]}]}]`
	for command, o := range map[string]bubble.Options{
		"os patch --node web1": onlyHosts(fmt.Sprintf(hook, "os patch", "web1")),
		"export cluster":       {Config: bubble.Config{More: fmt.Sprintf(hook, "export cluster", "core")}},
	} {
		t.Run(command, func(t *testing.T) {
			bubble.Test(t, o, func(t *testing.T, b *bubble.Bubble) {
				b.Nodes.Takes(3*time.Minute, "true", "warn")
				id := b.Say(scene.Ann, command).Run
				b.Sleep(time.Minute)
				if b.Run(id).State == runs.Awaiting {
					b.Press(scene.Bob, "Approve", id)
					b.Sleep(time.Minute)
				}
				trace := filepath.Join(t.TempDir(), "trace")
				b.UpdateStore(func(tx store.Tx) error { return giveEarlierScripts(tx, id, `echo "$0" >>`+trace+"\n") })
				b.Start()
				b.Sleep(10 * time.Minute)
				b.Ended(id, runs.Succeeded)
				ran, _ := os.ReadFile(trace)
				matches(t, string(ran), `apt-install.*apt-install.*reboot-needed|alsbot-prepare.*alsbot-settle.*alsbot-keep`)
			})
		})
	}
}

// giveEarlierScripts stores a run as an earlier version would have, whose scripts begin with another line.
func giveEarlierScripts(tx store.Tx, id, line string) error {
	r, _, err := runs.Get(tx, id)
	if err != nil {
		return err
	}
	for _, s := range slices.Concat(r.Plan.Steps, r.Plan.Health) {
		if s.IsScript() {
			s.Argv[2] = line + s.Argv[2]
		}
	}
	for i := range r.Steps {
		r.Steps[i].Step.Argv = r.Plan.Steps[i].Argv
	}
	r.Plan.Version = "earlier"
	r.Digest = r.Plan.Digest()
	return store.Bucket[runs.Run]{Name: "runs"}.Put(tx, id, r)
}
