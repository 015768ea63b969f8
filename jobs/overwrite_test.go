package jobs_test

import (
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
)

// An export that has the file name of another kind of backup replaces neither that
// backup nor its copy.
func TestAnExportReplacesNoOtherBackup(t *testing.T) {
	enginetest.Long(t)
	key, err := age.GenerateX25519Identity()
	must(t, err)
	dir := t.TempDir()
	h := enginetest.New(t, func(c *config.Config) {
		c.Clusters[0].Backup.Fetch, c.Clusters[0].Backup.Encrypt = []string{dir}, new(false)
		c.Clusters[0].Backup.AgeRecipients = []string{key.Recipient().String()}
		c.Clusters[0].Backup.AgeIdentity = config.Secret(key.String())
	})
	full := h.Until(h.Run("U0ANN", "export cluster"), runs.Succeeded)
	h.Until(runs.NewID(full.ID+"/backups fetch"), runs.Succeeded)
	path := full.Verdict.Archives[0].Path

	other := h.Until(h.Run("U0ANN", "export node "+filepath.Join(h.Cluster.Home("10.0.0.12"), filepath.Base(path))+" --node 10.0.0.12"), runs.Succeeded)
	h.Until(runs.NewID(other.ID+"/backups fetch"), runs.Succeeded)
	if copies, err := filepath.Glob(dir + "/helion-*"); err != nil || len(copies) != 2 {
		t.Errorf("copies: %v %v", copies, err)
	}
	if r := h.Until(h.Run("U0ANN", "export cluster --license "+path), runs.Succeeded, runs.Failed); r.State != runs.Failed || !strings.Contains(r.Trouble, "is the backup of run "+full.ID) {
		t.Errorf("another kind of export: %s %s", r.State, r.Why())
	}
	h.Until(h.Run("U0ANN", "backups verify "+full.ID+" --copy host"), runs.Succeeded)
	h.Until(h.Run("U0ANN", "backups verify "+full.ID), runs.Succeeded)
}
