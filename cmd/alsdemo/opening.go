package main

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

// openingLimit is how long the first conversation may take on a slow machine.
const openingLimit = 3 * time.Minute

// opening lets a night's schedules run, and has Ann and Bob install a patch, so that the page opens on a team at work.
// kato works without pauses meanwhile.
func (d *director) opening(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, openingLimit)
	defer cancel()
	for _, step := range []func(context.Context) error{d.beInTime, d.backUpHosts, d.awaitNight, d.installPatch} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// installPatch has Ann request the first patch of @prod, and Bob approve it.
func (d *director) installPatch(ctx context.Context) error {
	w := d.scene.Workspace
	patches, err := d.scene.Cluster.Patches()
	if err != nil {
		return err
	}
	missing := slices.IndexFunc(patches, func(p *node.Patch) bool { return len(p.Installed) == 0 })
	if _, err := w.Say(ctx, scene.Ann, scene.Prod, "/als patch install "+patches[missing].Name+" --reason \"release day\""); err != nil {
		return err
	}
	request, err := w.WaitMessage(ctx, scene.Approve, func(m workspace.Message) bool { return slices.Contains(m.Buttons(), "Approve") })
	if err != nil {
		return err
	}
	if _, err := w.Press(ctx, scene.Bob, scene.Approve, request.TS, "Approve"); err != nil {
		return err
	}
	_, err = w.WaitMessage(ctx, scene.Prod, func(m workspace.Message) bool {
		return strings.Contains(m.Text(), "Installed: ")
	})
	return err
}

// backUpHosts takes the first backups of the plain hosts, which aren't healthy without one.
func (d *director) backUpHosts(ctx context.Context) error {
	if d.scene.WebStaging == nil {
		return nil
	}
	w := d.scene.Workspace
	for _, cluster := range []string{"@web-staging", "@web"} {
		if _, err := w.Say(ctx, scene.Ann, scene.Web, "/als backup "+cluster); err != nil {
			return err
		}
		if _, err := w.WaitMessage(ctx, scene.Web, func(m workspace.Message) bool {
			return strings.Contains(m.Text(), "verified on") && slices.Contains(strings.Fields(m.Text()), cluster)
		}); err != nil {
			return err
		}
	}
	return nil
}

func (d *director) setPace(pace time.Duration) (err error) {
	for _, c := range d.scene.ALS() {
		err = errors.Join(err, c.Update(func(s *node.State) { s.Pace = pace }))
	}
	return err
}
