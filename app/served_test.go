package app_test

import (
	"path/filepath"
	"strings"
	"testing"

	"alsbot/app"
	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/store"
)

// A config that was changed on one host only counts until another replica takes over: then
// whoever had lost access has it again. The channels hear of that.
func TestAReplicaWithAnotherConfigSaysSo(t *testing.T) {
	t.Parallel()
	st, err := store.OpenBolt(filepath.Join(t.TempDir(), "a.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	with := func(operator, listen string) *config.Config {
		return &config.Config{Access: config.Access{Operator: []string{operator}}, HTTP: config.HTTP{Listen: listen},
			Clusters: []config.Cluster{{Name: "prod", Channel: "C0PROD"}, {Name: "test", Channel: "C0PROD"}, {Name: "silent"}}}
	}
	for i, tt := range []struct {
		host string
		cfg  *config.Config
		told int
	}{
		{"a", with("U0ANN", "10.0.0.1:80"), 0}, {"b", with("U0ANN", "10.0.0.2:80"), 0}, {"b", with("U0BEN", "10.0.0.2:80"), 0},
		{"a", with("U0ANN", "10.0.0.1:80"), 1}, {"a", with("U0ANN", "10.0.0.1:80"), 1},
	} {
		if err := st.Update(t.Context(), func(tx store.Tx) error { return app.NoteConfigOf(tx, tt.cfg, tt.host) }); err != nil {
			t.Fatal(err)
		}
		told := 0
		if err := st.View(t.Context(), func(tx store.Tx) error {
			return store.Bucket[runs.Outgoing]{Name: "outbox"}.Scan(tx, store.Range{}, func(_ string, row runs.Outgoing) bool {
				if strings.Contains(row.Text, "now runs on a, where its config differs from that on b") {
					told++
				}
				return true
			})
		}); err != nil {
			t.Fatal(err)
		}
		if told != tt.told {
			t.Errorf("%d: told %d times, not %d", i, told, tt.told)
		}
	}
}
