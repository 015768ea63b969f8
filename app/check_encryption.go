package app

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"syscall"

	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/plainfiles"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// encryption checks that the config has chosen about the encryption of each location. Without that choice, the check fails unless the
// store records plain files there.
func (c *checker) encryption(ctx context.Context, cfg *config.Config) {
	if cfg.Admin.KeysUnsaved {
		c.say("warn", "keys", "nobody has confirmed that the key of the copies is saved elsewhere. %s", problem.SaveKeys)
	}
	if len(cfg.Undecided()) == 0 {
		return
	}

	plain, err := plainFilesOnRecord(ctx, cfg)
	for _, u := range plain.Decide(cfg) {
		what := "store"
		if !u.IsForSnapshots() {
			what = "clusters " + prose.List(u.Clusters)
		}

		fix := backups.ChooseEncryption(u.Section())
		switch {
		case err != nil: // The service decides by its store, so nothing leaks if this guess is too kind.
			c.say("warn", what, "the config hasn't chosen whether to encrypt the %s in %s. %s", u.Files(), u.Location, fix)
		case u.GetsPlain:
			c.say("warn", what, "%s, so whoever can read them has your hosts' passwords and keys. %s", u, fix)
		default:
			c.bad(what, fmt.Errorf("%s. %s", u, fix))
		}
	}
}

// plainFilesOnRecord asks the running bot where it has written plain files. If no bot runs, it reads a copy of the store.
func plainFilesOnRecord(ctx context.Context, cfg *config.Config) (plainfiles.Locations, error) {
	plain, err := askForPlainFiles(ctx, cfg.Admin.Socket)
	isRunning := !errors.Is(err, os.ErrNotExist) && !errors.Is(err, syscall.ECONNREFUSED)
	if isRunning || cfg.Store.Engine == "etcd" {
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

func askForPlainFiles(ctx context.Context, socket string) (plain plainfiles.Locations, err error) {
	ctx, cancel := context.WithTimeout(ctx, ownAnswer)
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
