package runs_test

import (
	"errors"
	"path/filepath"
	"slices"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/store"
)

func TestACoreThatIsAlsoAPlainHostHasOneQueue(t *testing.T) {
	st, err := store.OpenBolt(filepath.Join(t.TempDir(), "alsbot.db"), store.Ballast(0))
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	marks := map[string][]string{
		"prod":     {"Core.example:22", "SHA256:cloned"},
		"clone":    {"clone.example:22", "SHA256:cloned"},
		"machines": {runs.HostMark("web.example:22", ""), runs.HostMark("core.example:22", "")},
	}
	err = st.Update(t.Context(), func(tx store.Tx) (err error) {
		for _, cluster := range []string{"prod", "clone", "machines"} {
			r := runs.Run{ID: cluster, Request: model.Request{Cluster: cluster}}
			err = errors.Join(err, runs.SetCore(tx, cluster, marks[cluster]), runs.Enqueue(tx, &r))
		}
		for _, cluster := range []string{"prod", "machines"} {
			ids, unread := runs.Queue(tx, cluster)
			err = errors.Join(err, unread)
			if !slices.Equal(ids, []string{"prod", "machines"}) {
				t.Errorf("the queue of %s is %v", cluster, ids)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
