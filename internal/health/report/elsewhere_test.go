package report

import (
	"fmt"
	"testing"
	"time"

	"alsbot/internal/health/problem"
	"alsbot/internal/model"
)

func TestTheLineAboutOtherClustersStaysShort(t *testing.T) {
	t.Parallel()
	at := time.Date(2027, time.January, 11, 9, 0, 0, 0, time.UTC)
	good := Part{State: Good}
	well := Health{Contact: good, Roles: good, Backup: good, Patches: good, Queue: good, Freeze: good, Maintenance: good}
	var have []Holding
	health := map[string]Health{}
	for i := range 50 {
		name := fmt.Sprint("c", i)
		have, health[name] = append(have, Holding{Cluster: name, Count: 1, Whole: true, Since: at.Add(-time.Duration(i) * time.Hour)}), well
	}
	says := func(have []Holding, want string) {
		t.Helper()
		if got := whereInstalled(have, []model.Software{{Name: "fix"}}) + " " + howHealthy(have, health, at); got != want {
			t.Errorf("the line is\n%s\nand should be\n%s", got, want)
		}
	}
	const since = "Already on @c49 since 2027-01-09 08:00 UTC, and "
	says(have[:1], "Already on @c0 since 2027-01-11 09:00 UTC. Healthy at 2027-01-11 09:00 UTC.")
	says(have, since+"on 49 other clusters. All healthy at 2027-01-11 09:00 UTC.")
	unread := Health{Roles: Part{Why: "not checked yet"}}
	health["c0"], health["c8"] = unread, unread
	says(have[:1], "Already on @c0 since 2027-01-11 09:00 UTC. Its health is unknown.")
	says(have, since+"on 49 other clusters. Health unknown: @c0 and @c8.")
	health["c7"], have[7].Whole = Health{Problems: []problem.Line{{Rank: problem.RankDown, Text: "dea is down"}}}, false
	says(have, since+"at least partly on 49 other clusters. ⚠️ @c7 isn't healthy: dea is down.")
	says(have[7:8], "Partly on @c7 since 2027-01-11 02:00 UTC. ⚠️ @c7 isn't healthy: dea is down.")
}

func TestAReadingOfSomeNodesProvesNoPackageForAll(t *testing.T) {
	t.Parallel()
	one, two := model.Software{Name: "app", Version: "1"}, model.Software{Name: "app", Version: "2"}
	var inv inventory
	read := func(day int64, whole bool, seen ...model.Software) {
		inv.Entries = inv.updatedEntries(model.Inventory{Installed: seen, Whole: whole}, true, origin{at: time.Unix(day*86400, 0)})
	}
	read(1, true, one)
	if read(2, false, two); len(inv.Entries) != 2 || !inv.Entries[1].Partly {
		t.Errorf("after a reading of one node, the record is %+v", inv.Entries)
	}
	read(3, true, two)
	if read(4, false, two); len(inv.Entries) != 1 || inv.Entries[0] != (entry{Software: two, Since: time.Unix(3*86400, 0)}) {
		t.Errorf("after a reading of all nodes, the record is %+v", inv.Entries)
	}
}
