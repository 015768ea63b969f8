package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

// director controls the bots' processes and the switches of the page.
type director struct {
	dir      string
	scene    *scene.Scene
	bot      process
	replicas []*replica // instead of bot

	night time.Time // night is when the schedules of @prod are due.

	addsFleet sync.Once
	hasFleet  atomic.Bool

	nginxUpdates atomic.Int32 // how many versions of nginx the page has published
	wikiImages   atomic.Int32 // how many images of the wiki the demo has published
	patchNights  atomic.Int32
}

// start starts the bot, or all replicas.
func (d *director) start(context.Context) error {
	if len(d.replicas) == 0 {
		d.bot.config, d.bot.log = d.scene.Config, filepath.Join(d.dir, "alsbot.log")
		return d.bot.start()
	}
	for _, r := range d.replicas {
		r.config = d.scene.Config
		if err := r.start(); err != nil {
			return err
		}
	}
	return nil
}

func (d *director) kill() {
	d.bot.kill()
	for _, r := range d.replicas {
		r.kill()
	}
}

// The page can take these nodes down.
const (
	core   = "10.0.0.10"
	worker = "10.0.0.12"

	brokenHost = "web2"
)

func (d *director) controls() []workspace.Control {
	bots := []workspace.Control{
		{Name: "kill", Label: "Kill the bot", Help: "Ends the bot with kill -9, whatever it is doing.", State: d.bot.running,
			Do: func(context.Context) error { d.bot.kill(); return nil }},
		{Name: "start", Label: "Start the bot", Help: "The bot continues the runs that were in progress.", Do: d.start},
	}
	if len(d.replicas) > 0 {
		bots = nil
		for _, r := range d.replicas {
			bots = append(bots, r.controls()...)
		}
	}
	return slices.Concat(onPath(hostsPath, d.hostControls()), onPath(hostsPath, d.imageControls()),
		onPath(alsPath, d.alsControls()), bots)
}

// onPath has the page show controls only to visitors who have chosen a path.
func onPath(path string, controls []workspace.Control) []workspace.Control {
	for i := range controls {
		controls[i].Path = path
	}
	return controls
}

func (d *director) alsControls() []workspace.Control {
	return []workspace.Control{
		{Name: "patch", Label: "Publish a patch",
			Help: "Adds a patch. A waiting request for all patches is then no longer valid.", State: d.missing,
			Do: func(context.Context) error { return d.publish() }},
		d.fault("down@"+worker, "yes", "Node "+worker+" down", "This node of @prod refuses connections."),
		d.power(),
		d.outage(),
		d.fault("pretend", "yes:patch install", "kato lies", "On @prod, patch install reports success but installs nothing."),
		d.fault("fatal", "dea", "dea goes FATAL", "On @prod, the role dea fails at its next start."),
		d.fault("export", "truncated", "Exports are cut short", "Backups of @prod get an incomplete archive."),
	}
}

func (d *director) hostControls() []workspace.Control {
	return []workspace.Control{
		{Name: "break-web2", Label: "Break " + brokenHost, Help: "nginx won't start after the next reboot, which stops a roll of @web.",
			State: d.hostState, Do: func(context.Context) error { return d.scene.Web.Fault("boot@"+brokenHost, "unhealthy") }},
		{Name: "repair-web2", Label: "Repair " + brokenHost, Help: "nginx runs again, so you can retry the roll.",
			Do: func(context.Context) error {
				return errors.Join(d.scene.Web.Fault("boot@"+brokenHost, ""), d.scene.Web.Fault("unhealthy@"+brokenHost, ""))
			}},
		{Name: "bad-update", Label: "Publish a bad update", Help: "Offers the hosts a version of nginx that can't start.",
			State: d.nginxState, Do: func(context.Context) error { return d.publishNginx("breaks=nginx") }},
		{Name: "site-update", Label: "Publish a site error", Help: "Offers the hosts a version of nginx that runs, while its site answers 500.",
			Do: func(context.Context) error { return d.publishNginx("500=site") }},
		{Name: "good-update", Label: "Publish a corrected update", Help: "Offers the hosts a newer version of nginx that works.",
			Do: func(context.Context) error { return d.publishNginx("") }},
		{Name: "replace-library", Label: "Replace a library",
			Help: "Updates a library on the hosts of @web, as unattended-upgrades would. nginx goes on running the old one.",
			Do:   func(context.Context) error { return d.replaceLibrary() }},
		{Name: "fill-disk", Label: "Fill or empty a disk", Do: d.toggleDisk,
			Help: "Fills the disk of web1, or empties it again. #web gets an alert, which you can mute. /als problems lists it."},
		{Name: "delete-orders", Label: "Delete the orders", State: d.ordersState, Do: d.deleteOrders,
			Help: "Empties a table of the database shop on " + scene.DatabaseHost + ". A restore brings the rows back."},
		{Name: "delete-page", Label: "Delete a file", Do: d.deletePage,
			Help: "Deletes " + shopPage + " on web1. To get it back: /als restore latest --file " + shopPage + " --node web1"},
		{Name: "new-data", Label: "Add data without a backup", Do: d.addData,
			Help: "Creates a database and a directory that no source covers. /als backups names both."},
		{Name: "copies", Label: "Leave web3 without a copy", Do: d.leaveOutACopy,
			Help: "Gives @web a directory for copies, and backs up only the other hosts. /als backups shows the gap."},
		{Name: "patch-night", Label: "Skip to the patch night", Do: d.skipToPatchNight,
			Help: "Offers two updates, of which staging runs one. The weekly schedule of @web asks at once, and is due in 2 to 3 minutes."},
		{Name: "fleet", Label: "Add 40 hosts", State: d.fleetState, Do: d.addFleet,
			Help: "Adds the cluster @fleet to #web, and restarts the bot. Its host " + scene.DeadHost + " is switched off."},
	}
}

// toggleDisk makes the disk of web1 nearly full, or half empty if it is full.
func (d *director) toggleDisk(context.Context) error {
	const little, plenty = 400 << 20, 20 << 30
	return d.scene.Web.Update(func(s *node.State) {
		if host := s.Nodes["web1"]; host.DiskFree == little {
			host.DiskFree = plenty
		} else {
			host.DiskFree = little
		}
	})
}

// addFleet starts @fleet, and has the bot read the config again.
func (d *director) addFleet(ctx context.Context) (err error) {
	d.addsFleet.Do(func() {
		if err = d.scene.AddFleet(); err != nil {
			return
		}
		if err = stock(d.scene.Fleet, hostPackages); err != nil {
			return
		}
		err = d.restart(ctx)
		d.hasFleet.Store(err == nil)
	})
	return err
}

// restart has the bot read its config again. It waits until the bot has connected, because a command would fail before that.
func (d *director) restart(ctx context.Context) error {
	d.kill()
	slack := d.scene.Workspace
	opened := slack.Opened()
	if err := d.start(ctx); err != nil {
		return err
	}
	return slack.Wait(ctx, func() bool { return slack.Opened() > opened && slack.Sockets() > 0 })
}

func (d *director) fleetState() string {
	if d.hasFleet.Load() {
		return "@fleet is there"
	}
	return ""
}

// replaceLibrary leaves nginx on each host of @web with a library that an update has replaced.
func (d *director) replaceLibrary() error {
	state, err := d.scene.Web.State()
	if err != nil {
		return err
	}
	for host := range state.Nodes {
		err = errors.Join(err, d.scene.Web.ReplaceLibrary(host, "zlib1g"))
	}
	return err
}

// hostState says whether the page has broken a host of @web.
func (d *director) hostState() string {
	switch st, err := d.scene.Web.State(); {
	case err != nil:
		return err.Error()
	case st.Faults["unhealthy@"+brokenHost] != "":
		return "nginx is down"
	case st.Faults["boot@"+brokenHost] != "":
		return "breaks at its reboot"
	}
	return "healthy"
}

// fault returns a switch that turns one of the cluster's faults on and off.
func (d *director) fault(name, value, label, help string) workspace.Control {
	return toggle(d.prod, name, label, help, func() error { return d.prod().Fault(name, value) })
}

// The switches are made before the scene, so they look their clusters up when they are used.
func (d *director) prod() *node.Cluster   { return d.scene.Cluster }
func (d *director) prodUS() *node.Cluster { return d.scene.ProdUS }

// outage returns a switch that makes the core of @prod-us refuse connections.
func (d *director) outage() workspace.Control {
	const name = "down@" + scene.CoreOfProdUS
	return toggle(d.prodUS, name, "@prod-us is unreachable", "A read on @all still answers. A change on @production stops there.",
		func() error { return d.prodUS().Fault(name, "yes") })
}

// power returns a switch that cuts the core's power in the middle of its work
// and restores it. Commands on the core are then lost.
func (d *director) power() workspace.Control {
	return toggle(d.prod, "down@"+core, "The core loses its power",
		"Commands on the main node of @prod end with an unknown result. Press again to restore the power.",
		func() error { return d.scene.Cluster.Die(core) })
}

// toggle returns a switch that turns a fault of a cluster on by calling do.
func toggle(cluster func() *node.Cluster, name, label, help string, do func() error) workspace.Control {
	on := func() bool {
		st, err := cluster().State()
		return err == nil && st.Faults[name] != ""
	}
	return workspace.Control{
		Name: strings.ReplaceAll(name, "@", "-"), Label: label, Help: help,
		State: func() string {
			if on() {
				return "on"
			}
			return "off"
		},
		Do: func(context.Context) error {
			if on() {
				return cluster().Fault(name, "")
			}
			return do()
		},
	}
}

func (d *director) missing() string {
	patches, err := d.scene.Cluster.Patches()
	if err != nil {
		return err.Error()
	}
	n := 0
	for _, p := range patches {
		if len(p.Installed) == 0 {
			n++
		}
	}
	return fmt.Sprintf("%d not installed", n)
}

// publish publishes a new patch for all ALS clusters.
func (d *director) publish() error {
	patches, err := d.scene.Cluster.Patches()
	if err != nil {
		return err
	}
	for _, c := range d.scene.ALS() {
		err = errors.Join(err, c.Publish(node.Patch{Name: fmt.Sprintf("demo-fix-%d", len(patches)+1),
			Description: "A patch that the demo has published.", Severity: "recommended", Roles: []string{"dea", "router"}}))
	}
	return err
}
