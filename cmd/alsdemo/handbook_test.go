package main

import (
	"context"
	"os"
	"regexp"
	"slices"
	"testing"

	"alsbot/sim/faraway"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
)

// Each command of the handbook's page on backups works in the demo as it is pasted, or leads to its request.
func TestTheHandbooksCommandsWork(t *testing.T) {
	sweep.Slow(t)
	const archive, request = "/mnt/nas/helion-backup.tgz", `Waiting for approval`
	_, before := os.Stat(archive)
	options := scene.Options{Profile: node.ALS13, Patience: *stepLimit, Extra: faraway.Schedules(extra)}
	err := withDemo(t.Context(), options, false, func(d *director) {
		if err := d.setPace(0); err != nil {
			t.Fatal(err)
		}
		r := &reader{t: t, demo: d, slack: d.scene.Workspace, person: scene.Ann, channel: scene.Prod}
		for _, tt := range []struct{ command, press, want string }{
			{command: "kato patch status", want: "1 patch can be installed"},
			{command: "kato patch install", want: request},
			{command: "kato patch install dea-memory-usage-reporting", want: "is installed already"},
			{command: "kato data export --only-this-node", want: "is good"},
			{command: "kato data export --cluster", want: "is good"},
			{command: "kato data export --cluster " + archive, want: "is good"},
			{command: "kato data import --cluster helion-export-xxxxxxxxxx.tgz", want: `To choose from the backups.*\[`},
			{command: "kato data import --cluster helion-host.example.com", want: request},
			{command: "kato node upgrade", want: request},
			{command: "kato stop", want: request},
			{command: "kato relocate services /mnt/ebs/services", want: request},
			{command: "kato relocate droplets /mnt/ebs/droplets", want: request},
			{command: "kato relocate containers /mnt/containers", press: `.*10\.0\.0\.12`, want: request},
		} {
			ctx, cancel := context.WithTimeout(t.Context(), *stepLimit)
			err := r.say(ctx, "/als "+tt.command)
			if err == nil && tt.press != "" {
				err = r.pressLike(ctx, tt.press)
			}
			if err == nil {
				_, err = r.await(ctx, tt.want)
			}
			cancel()
			if err != nil {
				t.Fatalf("%s: %v\n%s", tt.command, err, r.slack.Transcript(scene.Prod))
			}
		}
	})
	if _, after := os.Stat(archive); err != nil || before != nil && after == nil {
		t.Fatalf("the demo has ended with %v, or has written the real %s", err, archive)
	}
}

// await returns the first new message that matches a pattern.
func (r *reader) await(ctx context.Context, pattern string) (found workspace.Message, err error) {
	wanted := regexp.MustCompile("(?s)" + pattern)
	err = r.slack.Wait(ctx, func() bool {
		return slices.ContainsFunc(r.visible(r.channel), func(m workspace.Message) bool {
			_, isOld := r.old[m.TS]
			found = m
			return !isOld && wanted.MatchString(m.Text())
		})
	})
	return found, err
}

// pressLike waits for a new message with a button that matches a pattern, and presses that.
func (r *reader) pressLike(ctx context.Context, pattern string) error {
	m, err := r.await(ctx, `\[`+pattern+`[^]]*\]`)
	if err != nil {
		return err
	}
	r.shown = m.TS
	return r.send(ctx, m.Buttons()[slices.IndexFunc(m.Buttons(), regexp.MustCompile(pattern).MatchString)])
}
