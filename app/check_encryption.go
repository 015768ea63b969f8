package app

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"

	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/plainfiles"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// checkEncryption checks that the config says, for each directory or bucket of copies and snapshots, whether its files are encrypted.
// A location without that choice gets no files, and fails the check. If the store records that its newest file is unencrypted, it
// continues to get unencrypted files, which is only a warning.
func (c *checker) checkEncryption(ctx context.Context, cfg *config.Config) {
	if cfg.Admin.KeysUnsaved {
		c.report("warn", "keys", "nobody has confirmed that the key of the copies is saved elsewhere. %s", problem.SaveKeys)
	}
	if len(cfg.Undecided()) == 0 {
		return
	}

	plain, err := plainFilesOnRecord(ctx, cfg)
	for _, undecided := range plain.Decide(cfg) {
		what := "store"
		if !undecided.IsForSnapshots() {
			what = "clusters " + prose.List(undecided.Clusters)
		}

		fix := backups.ChooseEncryption(undecided.Section())
		switch {
		case err != nil:
			// The store can't be read, so this is only a warning. Nothing leaks, because the service decides by its store.
			c.report("warn", what, "the config hasn't chosen whether to encrypt the %s in %s. %s", undecided.Files(),
				undecided.Location, fix)
		case undecided.GetsPlain:
			c.report("warn", what, "%s, so whoever can read them has your hosts' passwords and keys. %s", undecided, fix)
		default:
			c.fail(what, fmt.Errorf("%s. %s", undecided, fix))
		}
	}
}

// plainFilesOnRecord asks the running bot to which locations it has written unencrypted copies or snapshots. If no bot runs, it reads
// a copy of the store's file. A store in etcd isn't read directly.
func plainFilesOnRecord(ctx context.Context, cfg *config.Config) (plainfiles.Locations, error) {
	plain, err := askForPlainFiles(ctx, cfg.Admin.Socket)
	mayBeRunning := !isNobodyListening(err)
	if mayBeRunning || cfg.Store.Engine == "etcd" {
		return plain, err
	}

	if _, err := os.Stat(cfg.Store.Path); errors.Is(err, os.ErrNotExist) {
		return plainfiles.Locations{}, nil
	}

	st, err := OpenLowMemoryCopy(cfg)
	if err != nil {
		return plainfiles.Locations{}, err
	}
	plain, err = readPlainFiles(ctx, cfg, st)
	return plain, errors.Join(err, st.Close())
}

// askForPlainFiles asks the bot that listens on socket which locations contain unencrypted files.
func askForPlainFiles(ctx context.Context, socket string) (plain plainfiles.Locations, err error) {
	ctx, cancel := context.WithTimeout(ctx, socketTimeout)
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://alsbot/plain", nil)
	if err != nil {
		return plain, err
	}

	resp, err := AtSocket(socket).Do(req)
	if err != nil {
		return plain, err
	}
	defer resp.Body.Close()

	if resp.StatusCode != http.StatusOK {
		return plain, errors.New(resp.Status)
	}
	err = json.NewDecoder(resp.Body).Decode(&plain)
	return plain, err
}

// readPlainFiles reads from the store which locations contain unencrypted files of the config's clusters.
func readPlainFiles(ctx context.Context, cfg *config.Config, st store.Store) (plain plainfiles.Locations, err error) {
	var clusters []string
	for _, cl := range cfg.Clusters {
		clusters = append(clusters, cl.Name)
	}

	err = st.View(ctx, func(tx store.Tx) (err error) {
		plain, err = plainfiles.Read(tx, clusters)
		return err
	})
	return plain, err
}
