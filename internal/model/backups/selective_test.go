package backups

import (
	"slices"
	"testing"
	"time"

	"alsbot/internal/model/source"
)

func TestBackupsWithOfPushNothingElseOut(t *testing.T) {
	now := time.Now()
	dump := source.Part{Kind: source.PostgreSQL, Server: "docker/shop-db-1", Database: "shop", Stack: "shop"}
	stack := source.Part{Kind: source.Compose, Stack: "shop"}
	stack.Layout.Project.Servers = []source.StackServer{{Container: "shop-db-1"}}
	file := func(id, run string, daysOld int, part source.Part) Archive {
		return Archive{Run: id, Of: run, File: part.Name(), Source: &part, Node: "web1", Verdict: Verified, By: "local root",
			Selective: run != "night", At: now.AddDate(0, 0, -daysOld)}
	}
	all := []Archive{
		file("nightly dump", "night", 5, dump),
		file("stack", "deploy", 4, stack), file("dump of the stack", "deploy", 4, dump),
		file("older dump", "migration 1", 3, dump), file("newest dump", "migration 2", 2, dump),
	}

	decisions := Retain(Keep{Last: 1}, all, now)

	var removed []string
	for _, a := range all {
		if decisions[a.Run].Remove {
			removed = append(removed, a.Run)
		}
	}
	if !slices.Equal(removed, []string{"older dump"}) {
		t.Errorf("%q are removed", removed)
	}
}
