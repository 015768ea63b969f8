package backups

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"alsbot/internal/model/source"
)

func TestWhichRolesStayWithADump(t *testing.T) {
	now := time.Now()
	file := func(id string, daysOld int, part source.Part) Archive {
		return Archive{Run: id, Of: strconv.Itoa(daysOld), File: part.Name(), Source: &part, Node: "db1", Verdict: Verified, Scheduled: true,
			At: now.AddDate(0, 0, -daysOld)}
	}
	roles := source.Part{Kind: source.PostgreSQL, Accounts: true}
	shop := source.Part{Kind: source.PostgreSQL, Database: "shop"}
	dropped := source.Part{Kind: source.PostgreSQL, Database: "dropped"}
	ofOtherServer := source.Part{Kind: source.PostgreSQL, Server: "16/main", Database: "dropped"}
	lastRun := []Archive{file("last shop", 1, shop), file("last roles", 1, roles)}

	for _, tt := range []struct {
		name        string
		older       []Archive
		wantRemoved []string
	}{
		{"those of a dropped database's last run", []Archive{file("dump", 3, dropped), file("roles", 3, roles), file("later", 2, roles)},
			[]string{"later"}},
		{"but no other dump of that run", []Archive{file("dump", 3, dropped), file("shop", 3, shop), file("roles", 3, roles)},
			[]string{"shop"}},
		{"none if the run's dumps go", []Archive{file("shop", 3, shop), file("roles", 3, roles)}, []string{"shop", "roles"}},
		{"none for another server's dump", []Archive{file("dump", 3, ofOtherServer), file("roles", 3, roles)}, []string{"roles"}},
	} {
		all := slices.Concat(tt.older, lastRun)

		decisions := Retain(Keep{Last: 1}, all, now)

		var removed []string
		for _, a := range all {
			if decisions[a.Run].Remove {
				removed = append(removed, a.Run)
			}
		}
		if !slices.Equal(removed, tt.wantRemoved) {
			t.Errorf("%s: %q are removed, want %q", tt.name, removed, tt.wantRemoved)
		}
	}
}
