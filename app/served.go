package app

import (
	"context"
	"fmt"
	"os"

	"alsbot/internal/config"
	"alsbot/internal/notify/announce"
	"alsbot/internal/runs"
	"alsbot/store"
)

// served records the replica that served last, and its config.
type served struct {
	Host   string `json:"host"`
	Config string `json:"config"` // Config is the digest of the settings that all replicas should share.
}

var lastServed = store.Bucket[served]{Name: "served"}

// noteConfig warns the channels when a replica takes over with a different config than the previous replica had. Access or
// schedules may then have changed unnoticed.
func (a *App) noteConfig(ctx context.Context) error {
	if a.replica == nil {
		return nil
	}
	host, _ := os.Hostname()
	return a.store.Update(ctx, func(tx store.Tx) error { return noteConfigOf(tx, a.cfg, host) })
}

func noteConfigOf(tx store.Tx, cfg *config.Config, host string) error {
	alike := *cfg
	alike.HTTP = config.HTTP{}
	alike.Admin = config.Admin{Users: cfg.Admin.Users}
	alike.Store = config.Store{}
	alike.Log = config.Log{}
	digest, err := alike.Digest()
	if err != nil {
		return err
	}

	before, known, err := lastServed.Get(tx, "last")
	now := served{host, digest}
	if err != nil || now == before {
		return err
	}

	err = lastServed.Put(tx, "last", now)
	// A changed config on the same host needs no warning, because somebody has edited and reloaded it there.
	if !known || before.Host == host || before.Config == digest {
		return err
	}
	return postInChannels(tx, cfg, fmt.Sprintf(
		"⚠️ alsbot now runs on %s, where its config differs from that on %s: access, approvals or schedules may be different. If no one has changed the config, copy the right one to %s and run `alsbot reload` there.", host, before.Host, host))
}

// postInChannels posts a text once in every channel that belongs to a cluster. Without Slack, the text goes into the log.
func postInChannels(tx store.Tx, cfg *config.Config, text string) error {
	return announce.Everywhere(tx, cfg, runs.Outgoing{Text: text})
}
