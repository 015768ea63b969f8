package backups

import (
	"strconv"
	"testing"
	"time"

	"alsbot/internal/model/source"
)

func TestTheRolesOfADroppedDatabaseStayWithItsLastDump(t *testing.T) {
	now := time.Now()
	file := func(id string, daysOld int, part source.Part) Archive {
		return Archive{Run: id, Of: strconv.Itoa(daysOld), File: part.Name(), Source: &part, Node: "db1", Verdict: Verified, Scheduled: true,
			At: now.AddDate(0, 0, -daysOld)}
	}
	roles := source.Part{Kind: source.PostgreSQL, Accounts: true}
	fates := Retain(Keep{Last: 1}, []Archive{file("dump", 3, source.Part{Kind: source.PostgreSQL, Database: "gone"}),
		file("its roles", 3, roles), file("later roles", 2, roles), file("last roles", 1, roles)}, now)
	for id, fate := range fates {
		if fate.Go != (id == "later roles") {
			t.Errorf("%s: %+v", id, fate)
		}
	}
}
