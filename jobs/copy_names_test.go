package jobs_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"filippo.io/age"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
)

// An operator of @prod, who has no rights on @prod-2, must not overwrite the copies of
// @prod-2's backups.
func TestCopiesOfAnotherClusterAreNotOverwritten(t *testing.T) {
	sweep.Slow(t)
	v := enginetest.NewVault(t, config.Keep{})
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	v.Stop()
	prod := &v.Config.Clusters[0]
	prod.Backup.Fetch, prod.Backup.AgeRecipients = config.Locations{v.Dir}, []string{key.Recipient().String()}
	other := *prod
	other.Name, other.Access = "prod-2", config.Access{Viewer: []string{"U0DAN"}, Operator: []string{"U0DAN"}, Approver: []string{"U0BOB"}}
	v.Config.Clusters = append(v.Config.Clusters, other)
	v.Open()

	id := v.Run("U0DAN", "export cluster @prod-2")
	v.Until(id, runs.Succeeded)
	for len(v.Archive(id).Copies) == 0 { // it is fetched by itself
		time.Sleep(50 * time.Millisecond)
	}
	theirs := v.Archive(id).Copies[0]

	if ans := v.Ask("U0ANN", "export cluster @prod-2"); !ans.Bad {
		t.Fatalf("U0ANN has rights on @prod-2: %+v", ans)
	}
	dir := filepath.Join(filepath.Dir(v.Archive(id).Path), "mine")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	mine := v.Run("U0ANN", "export cluster "+filepath.Join(dir, filepath.Base(v.Archive(id).Path))+" @prod")
	v.Until(mine, runs.Succeeded)
	for len(v.Archive(mine).Copies) == 0 {
		time.Sleep(50 * time.Millisecond)
	}
	if ours := v.Archive(mine).Copies; len(ours) != 1 || ours[0].Place == theirs.Place {
		t.Errorf("the copy of @prod-2's backup is at %s, and @prod's at %+v", theirs.Place, ours)
	}
}
