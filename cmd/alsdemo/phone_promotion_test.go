//go:build full

package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

// A request still fits on a phone when it also says where its patches are already installed.
func TestPromotionsFitOnAPhone(t *testing.T) {
	d := &director{dir: t.TempDir()}
	p := phone{t: t}
	var err error
	d.scene, err = scene.Start(scene.Options{Dir: d.dir, Profile: node.ALS13, Stages: true, Patience: patience})
	p.must(err)
	t.Cleanup(func() { d.kill(); p.must(d.scene.Close()) })
	p.must(d.start(t.Context()))
	p.Scene, p.film = d.scene, browse(t, strings.Trim(strings.TrimPrefix(d.scene.Workspace.URL(), "http://"), "/"))
	p.must(p.Workspace.Wait(p.ctx, func() bool { return p.Workspace.Sockets() > 0 }))
	p.become(scene.Bob, inApprove)
	for _, command := range []string{"patch install", "os patch --no-reboot"} {
		first, _ := p.ask(command+" @staging", "Succeeded")
		for _, like := range []string{"", " --like " + first, " --tested-on staging"} {
			typed := strings.TrimSuffix(command, " --no-reboot") + like
			run, _ := p.ask(typed+` @prod --reason "agreed for tonight"`, "Awaiting approval")
			m, err := p.Workspace.WaitMessage(p.ctx, scene.Approve, func(m workspace.Message) bool {
				return strings.Contains(m.Fallback, run) && slices.Contains(m.Buttons(), "Approve")
			})
			p.must(err)
			px, text := p.measure(fmt.Sprintf(`article[data-ts="%s"][data-edits="%d"]`, m.TS, m.Edits), typed)
			t.Logf("%s: %d px\n%s", typed, px, text)
			if px == 0 || px > 700 || !strings.Contains(text, "on @staging since") {
				t.Errorf("%s takes %d px, or doesn't name @staging", typed, px)
			}
		}
	}
}
