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

// noteConfigOf records that the replica on host is now the active one, with a digest of cfg. If another host served before with a
// different config, it posts a warning in the Slack channels.
func noteConfigOf(tx store.Tx, cfg *config.Config, host string) error {
	// The settings that may differ between replicas don't count for the digest.
	shared := *cfg
	shared.HTTP = config.HTTP{}
	shared.Admin = config.Admin{Users: cfg.Admin.Users}
	shared.Store = config.Store{}
	shared.Log = config.Log{}
	digest, err := shared.Digest()
	if err != nil {
		return err
	}

	before, hasRecord, err := lastServed.Get(tx, "last")
	current := served{host, digest}
	if err != nil || current == before {
		return err
	}

	if err := lastServed.Put(tx, "last", current); err != nil {
		return err
	}

	// A changed config on the same host needs no warning, because somebody edited and reloaded it there.
	differsFromOtherHost := hasRecord && before.Host != host && before.Config != digest
	if !differsFromOtherHost {
		return nil
	}

	text := fmt.Sprintf("⚠️ alsbot now runs on %s, where its config differs from that on %s: "+
		"access, approvals or schedules may be different. "+
		"If no one has changed the config, copy the right one to %s and run `alsbot reload` there.", host, before.Host, host)
	return postInChannels(tx, cfg, text)
}

// postInChannels posts a text once in every channel that belongs to a cluster. Without Slack, the text goes into the log.
func postInChannels(tx store.Tx, cfg *config.Config, text string) error {
	return announce.Everywhere(tx, cfg, runs.Outgoing{Text: text})
}
