package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"alsbot/sim/node"
	"alsbot/sim/postgres"
	"alsbot/sim/scene"
)

const shopPage = "/srv/shop/index.html"

func (d *director) deletePage(context.Context) error {
	return os.RemoveAll(d.scene.Web.Path("web1", shopPage))
}

// addData gives @web a database and a directory that its sources don't cover.
func (d *director) addData(context.Context) error {
	uploads := d.scene.Web.Path("web2", "/var/www/uploads")
	return errors.Join(d.scene.Web.SetDatabase(scene.DatabaseHost, "wiki", postgres.Tables{"pages": {"Welcome"}}),
		os.MkdirAll(uploads, 0o700), os.WriteFile(filepath.Join(uploads, "3.jpg"), []byte("a photo\n"), 0o600))
}

// fitHandbook gives @prod the mounts and the old core that the examples of ALS's handbook name.
func (d *director) fitHandbook() error {
	c := d.scene.Cluster
	const isKnown, isTrusted = true, true
	errs := []error{c.Know("helion-host.example.com", d.scene.Staging, isKnown, isTrusted)}
	mount := func(ip, point, device string, dirs ...string) {
		errs = append(errs, c.Mount(ip, point, &node.Mount{Device: device, Type: "ext4", Options: "rw"}))
		for _, dir := range dirs {
			errs = append(errs, os.MkdirAll(c.Path(ip, point+"/"+dir), 0o750))
		}
	}
	for ip := range c.Addresses() {
		mount(ip, "/mnt/ebs", "/dev/vdb", "services", "droplets")
		mount(ip, "/mnt/containers", "/dev/vdc")
	}
	return errors.Join(errs...)
}
