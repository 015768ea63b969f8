package backups_test

import (
	"encoding/json"
	"testing"

	"alsbot/internal/model/backups"
)

// An earlier version knew at most one copy of an archive, on the alsbot host.
func TestCopyOfAnEarlierVersion(t *testing.T) {
	var a backups.Archive
	const stored = `{"run":"abc","size":7,"sha256":"00","verdict":"verified","gone":"replaced","fetched":"/var/backups/x.tgz"}`
	if err := json.Unmarshal([]byte(stored), &a); err != nil {
		t.Fatal(err)
	}
	if want := (backups.Copy{Place: "/var/backups/x.tgz", Size: 7, SHA256: "00"}); len(a.Copies) != 1 || a.Copies[0] != want || !a.Good() {
		t.Errorf("got %+v", a)
	}
}
