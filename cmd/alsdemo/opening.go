package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

// openingLimit is how long the first conversation may take on a slow machine.
const openingLimit = time.Minute

// opening has Ann and Bob install a patch, so that the page opens with a whole
// conversation. kato works without pauses meanwhile.
func (d *director) opening(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, openingLimit)
	defer cancel()
	if err := d.setPace(0); err != nil {
		return err
	}
	w := d.scene.Workspace
	if err := w.Wait(ctx, func() bool { return w.Sockets() > 0 }); err != nil {
		return fmt.Errorf("the bot doesn't connect; its log says why: %w", err)
	}
	if err := d.backUpHosts(ctx); err != nil {
		return err
	}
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
		return strings.Contains(strings.ToLower(m.Text()), "succeeded")
	})
	return err
}

// backUpHosts takes the first backups of the plain hosts, which aren't healthy without one.
func (d *director) backUpHosts(ctx context.Context) error {
	if d.scene.WebStaging == nil {
		return nil
	}
	w := d.scene.Workspace
	for _, channel := range []string{scene.WebStaging, scene.Web} {
		if _, err := w.Say(ctx, scene.Ann, channel, "/als backup"); err != nil {
			return err
		}
		if _, err := w.WaitMessage(ctx, channel, func(m workspace.Message) bool { return strings.Contains(m.Text(), "verified on") }); err != nil {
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
