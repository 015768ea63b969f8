package jobs_test

import (
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/jobs"
)

// alsbot starts some commands by itself. Nobody would see to which node a hook around
// them sends its secret.
func TestNoSecretGoesUnseen(t *testing.T) {
	for around, on := range map[string]string{"backups fetch": "role:mysql", "backups prune": "all", "export cluster": "role:mysql"} {
		hook := config.Hook{Around: around, Before: []config.Step{{Name: "unlock", On: on, Run: []string{"unlock"}, Secret: "s"}}}
		_, bad := jobs.Commands(&config.Config{Clusters: []config.Cluster{{Name: "prod"}}, Hooks: []config.Hook{hook}})
		if refused := len(bad) > 0 && strings.Contains(bad[0].Text, "can send a secret only to the core"); refused != strings.HasPrefix(around, "backups") {
			t.Errorf("%s on %s: %v", around, on, bad)
		}
	}
}
