package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"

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
