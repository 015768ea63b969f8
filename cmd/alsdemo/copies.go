package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"alsbot/sim/scene"
)

// leaveOutACopy gives @web a location for copies, and backs up two of its hosts. The last backup of the third has no copy then.
func (d *director) leaveOutACopy(ctx context.Context) error {
	if err := d.keepCopiesIn(ctx, filepath.Join(d.dir, "web-copies")); err != nil {
		return err
	}
	_, err := d.scene.Workspace.Say(ctx, scene.Ann, scene.Web, "/als backup --skip web3 @web")
	return err
}

// keepCopiesIn adds a location for copies to @web, unless it has one.
func (d *director) keepCopiesIn(ctx context.Context, dir string) error {
	text, err := os.ReadFile(d.scene.Config)
	if err != nil {
		return fmt.Errorf("reading the demo's config: %w", err)
	}
	before, web, _ := strings.Cut(string(text), "- name: web\n")
	if strings.Contains(web, dir) {
		return nil
	}
	withCopies := strings.Replace(web, "{sources", fmt.Sprintf("{encrypt: false, fetch: [%q], sources", dir), 1)
	config := before + "- name: web\n" + withCopies
	unwritten := os.WriteFile(d.scene.Config, []byte(config), 0o600) //nolint:gosec // The path is the demo's own.
	if err := errors.Join(unwritten, os.Mkdir(dir, 0o700)); err != nil {
		return err
	}
	return d.restart(ctx)
}
