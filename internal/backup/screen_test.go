package backup

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

func TestARowHasTheNameThatAPersonGaveTheFile(t *testing.T) {
	a := backups.Archive{Operation: "export cluster", Path: "/srv/before-upgrade.tgz", Node: "10.0.0.11", Verdict: backups.Verified}
	if row := fileRow(model.Cluster{}, a); !strings.HasPrefix(row.Text, "before-upgrade.tgz, ") {
		t.Errorf("the row is %q", row.Text)
	}
}
