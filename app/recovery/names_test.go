package recovery

import (
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/model/backups"
)

func TestAnExportFromBeforeARestoreIsNeverAdoptedAsABackupOfTheCluster(t *testing.T) {
	cfg := &config.Config{Clusters: []config.Cluster{{Name: "prod"}}}
	for file, isWhole := range map[string]bool{
		"helion-export-prod-20260101T030000Z.tgz":                           true,
		"helion-export-prod-20260101T030000Z-before-k3v9t2m4qd.tgz":         true,
		"helion-export-prod-k3v9t2m4qd-20260101T030000Z-before-restore.tgz": false,
	} {
		name, ok := parseCopyName(cfg, file)
		if a := name.applyTo(backups.Archive{}); !ok || a.Whole() != isWhole {
			t.Errorf("%s is adopted as %+v", file, a)
		}
	}
}
