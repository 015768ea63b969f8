package backups_test

import (
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // A base system has no time zones.

	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
)

// taken is a verified archive of the whole cluster, exported at a time.
func taken(at time.Time) backups.Archive {
	stamp := at.UTC().Format("20060102T150405Z")
	return backups.Archive{
		Run: "run" + stamp, Operation: "export cluster", Cluster: "prod", Node: "10.0.0.11", Path: "/mnt/nas/helion-export-prod-" + stamp + ".tgz",
		Size: 1000, SHA256: strings.Repeat("a", 64), Verdict: "verified", Begun: at, At: at.Add(20 * time.Minute),
	}
}

func times(t *testing.T, list ...string) []backups.Archive {
	t.Helper()
	var out []backups.Archive
	for _, s := range list {
		at, err := time.Parse("2006-01-02 15:04", s)
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, taken(at))
	}
	return out
}

// change returns the list with its i-th archive changed.
func change(list []backups.Archive, i int, fn func(a *backups.Archive)) []backups.Archive {
	fn(&list[i])
	return list
}

func TestRetain(t *testing.T) {
	suspect := func(a *backups.Archive) {
		a.Verdict, a.Path = "suspect", strings.TrimSuffix(a.Path, ".tgz")+".suspect.tgz"
	}
	lacking := func(a *backups.Archive) { a.Lacks = []string{"export/main-db.sql"} }
	scheduled := func(a *backups.Archive) { a.Path, a.Scheduled = "/mnt/nas/helion-backup.tgz", true }
	now := time.Date(2026, 11, 24, 12, 0, 0, 0, time.UTC) // a Tuesday
	for _, tt := range []struct {
		name string
		keep backups.Keep
		list []backups.Archive
		want string // per archive what keeps it, "GOES" for nothing
	}{
		{"off", backups.Keep{}, times(t, "2020-01-01 03:00", "2026-11-23 03:00"), "retention is off; retention is off"},
		{"one only, however old", backups.Keep{Daily: 1}, times(t, "2020-01-01 03:00"), "the last verified, daily"},
		{"several a day: the newest", backups.Keep{Daily: 2}, times(t, "2026-11-22 03:00", "2026-11-22 15:00", "2026-11-23 03:00", "2026-11-23 09:00"),
			"GOES; daily; GOES; the last verified, daily"},
		{"days without one do not count", backups.Keep{Daily: 2}, times(t, "2026-09-01 03:00", "2026-10-01 03:00", "2026-11-23 03:00"), "GOES; daily; the last verified, daily"},
		{"weeks begin on Monday", backups.Keep{Weekly: 2}, times(t, "2026-11-15 03:00", "2026-11-16 03:00", "2026-11-22 03:00", "2026-11-23 03:00"),
			"GOES; GOES; weekly; the last verified, weekly"},
		{"a week over the new year is one", backups.Keep{Weekly: 2}, times(t, "2025-12-28 03:00", "2025-12-31 03:00", "2026-01-02 03:00"), "weekly; GOES; the last verified, weekly"},
		{"months", backups.Keep{Daily: 1, Monthly: 3}, times(t, "2026-08-31 03:00", "2026-09-30 03:00", "2026-10-01 03:00", "2026-10-31 03:00", "2026-11-23 03:00"),
			"GOES; monthly; GOES; monthly; the last verified, daily, monthly"},
		{"the last ones", backups.Keep{Last: 2}, times(t, "2026-11-22 03:00", "2026-11-23 03:00", "2026-11-23 03:20"), "GOES; last; the last verified, last"},
		{"hours", backups.Keep{Hourly: 2}, times(t, "2026-11-22 03:00", "2026-11-23 03:00", "2026-11-23 03:59", "2026-11-23 04:00"), "GOES; GOES; hourly; the last verified, hourly"},
		{"years", backups.Keep{Yearly: 2}, times(t, "2023-12-31 03:00", "2024-01-01 03:00", "2024-12-31 23:59", "2026-01-01 00:00"), "GOES; GOES; yearly; the last verified, yearly"},
		{"all classes", backups.Keep{Last: 1, Hourly: 1, Daily: 1, Weekly: 1, Monthly: 1, Yearly: 1, Within: [4]int{3: 1}}, times(t, "2026-11-22 03:00", "2026-11-23 03:00"),
			"GOES; the last verified, last, hourly, daily, weekly, monthly, yearly, within 1h"},
		{"within counts from the newest, not from now", backups.Keep{Within: [4]int{0, 0, 2, 1}}, times(t, "2026-10-08 02:00", "2026-10-08 02:01", "2026-10-10 03:00"),
			"GOES; within 2d1h; the last verified, within 2d1h"},
		{"within years and months", backups.Keep{Within: [4]int{1, 6}}, times(t, "2025-05-23 03:00", "2025-05-24 03:00", "2026-11-23 03:00"), "GOES; within 1y6m; the last verified, within 1y6m"},
		{"within, beside other classes", backups.Keep{Monthly: 2, Within: [4]int{2: 1}}, times(t, "2026-10-30 03:00", "2026-10-31 03:00", "2026-11-20 03:00", "2026-11-22 15:00", "2026-11-23 03:00"),
			"GOES; monthly; GOES; within 1d; the last verified, monthly, within 1d"},
		{"within keeps suspect ones too", backups.Keep{Within: [4]int{2: 20}}, change(change(times(t, "2026-11-01 03:00", "2026-11-10 03:00", "2026-11-23 03:00"), 0, suspect), 1, suspect),
			"GOES; suspect, within 20d; the last verified, within 20d"},
		{"without days the last one still stays", backups.Keep{Monthly: 1}, times(t, "2026-11-22 03:00", "2026-11-23 03:00"), "GOES; the last verified, monthly"},
		{"dated in the future: stays and does not count", backups.Keep{Daily: 1}, times(t, "2026-11-22 03:00", "2026-11-23 03:00", "2031-01-01 03:00"),
			"GOES; the last verified, daily; dated in the future"},
		{"one that lacks parts doesn't replace the last that doesn't", backups.Keep{Daily: 1}, change(change(times(t, "2026-11-20 03:00", "2026-11-21 03:00", "2026-11-22 03:00", "2026-11-23 03:00"), 2, lacking), 3, lacking),
			"GOES; the last that lacks nothing; GOES; the last verified, daily"},
		{"one person's takes no place of another's", backups.Keep{Daily: 1}, change(times(t, "2026-11-20 03:00", "2026-11-20 09:00", "2026-11-20 10:00"), 0, func(a *backups.Archive) { a.By = "slack U0CAT" }),
			"daily; GOES; the last verified, daily"},
		{"a suspect one does not count", backups.Keep{Daily: 1}, change(times(t, "2026-11-22 03:00", "2026-11-23 03:00"), 1, suspect),
			"the last verified, daily; suspect, no later one is verified"},
		{"a suspect one stays a week", backups.Keep{Daily: 9}, change(times(t, "2026-11-18 03:00", "2026-11-23 03:00"), 0, suspect), "suspect, kept for a week; the last verified, daily"},
		{"and then goes", backups.Keep{Daily: 9}, change(times(t, "2026-11-15 03:00", "2026-11-23 03:00"), 0, suspect), "GOES; the last verified, daily"},
		{"unless no later one is verified", backups.Keep{Daily: 9}, change(times(t, "2026-10-01 03:00", "2026-10-15 03:00"), 1, suspect), "the last verified, daily; suspect, no later one is verified"},
		{"found damaged: stays and does not count", backups.Keep{Daily: 1}, change(times(t, "2026-11-22 03:00", "2026-11-23 03:00"), 1, func(a *backups.Archive) { a.Seen = backups.Damaged }),
			"the last verified, daily; found damaged"},
		{"a person named it", backups.Keep{Daily: 1}, change(times(t, "2026-11-20 03:00", "2026-11-22 03:00", "2026-11-23 03:00"), 0, func(a *backups.Archive) { a.Path = "/mnt/nas/before-the-move.tgz" }),
			"someone named it; GOES; the last verified, daily"},
		{"a later export took its name", backups.Keep{Daily: 1},
			change(times(t, "2026-11-20 03:00", "2026-11-23 03:00"), 0, func(a *backups.Archive) {
				a.Path, a.Replaced = "/mnt/nas/before-the-move.1.tgz", true
			}), "GOES; the last verified, daily"},
		{"a schedule named it", backups.Keep{Daily: 1}, change(times(t, "2026-11-20 03:00", "2026-11-22 03:00", "2026-11-23 03:00"), 0, scheduled), "daily; GOES; the last verified, daily"},
		{"a person's takes no place of a schedule's", backups.Keep{Daily: 1}, change(times(t, "2026-11-22 03:00", "2026-11-23 03:00", "2026-11-23 09:00"), 1, scheduled), "GOES; daily; the last verified, daily"},
		{"a person's stays for a day", backups.Keep{Daily: 1}, times(t, "2026-11-23 12:00", "2026-11-23 13:00", "2026-11-23 14:00"), "GOES; requested within a day; the last verified, daily"},
		{"a schedule named the last one", backups.Keep{Daily: 1}, change(times(t, "2026-11-22 03:00", "2026-11-23 03:00"), 1, scheduled), "daily; the last verified, daily"},
		{"of another cluster by its name", backups.Keep{Daily: 1}, change(times(t, "2026-11-22 03:00", "2026-11-23 03:00"), 0, func(a *backups.Archive) { a.Cluster = "pro" }), "someone named it; the last verified, daily"},
		{"one node's does not stand for the cluster's", backups.Keep{Daily: 1}, change(times(t, "2026-11-22 03:00", "2026-11-23 03:00"), 1, func(a *backups.Archive) { a.Operation = "export node" }),
			"the last verified, daily; the last verified, daily"},
		{"chosen contents do not stand for all", backups.Keep{Daily: 1}, change(times(t, "2026-11-22 03:00", "2026-11-23 03:00"), 1, func(a *backups.Archive) { a.Contents = "--redis" }),
			"the last verified, daily; the last verified, daily"},
		{"an early version's, without a beginning", backups.Keep{Daily: 1}, change(times(t, "2026-11-22 03:00", "2026-11-23 03:00"), 0, func(a *backups.Archive) { a.Begun = time.Time{} }),
			"GOES; the last verified, daily"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			decisions := backups.Retain(tt.keep, tt.list, now)
			var got []string
			for _, a := range tt.list {
				word := decisions[a.Run].Why
				if decisions[a.Run].Remove {
					word = "GOES"
				}
				got = append(got, word)
			}
			if s := strings.Join(got, "; "); s != tt.want {
				t.Errorf("got  %s\nwant %s", s, tt.want)
			}
		})
	}
}

func TestKeepInWords(t *testing.T) {
	for want, keep := range map[string]backups.Keep{
		"":                              {},
		"7 daily, 4 weekly, 12 monthly": {Daily: 7, Weekly: 4, Monthly: 12},
		"3 last, 24 hourly, 1 yearly, all within 1y5m7d2h": {Last: 3, Hourly: 24, Yearly: 1, Within: [4]int{1, 5, 7, 2}},
		"all within 72h": {Within: [4]int{3: 72}},
	} {
		if got := keep.String(); got != want {
			t.Errorf("%#v: got %q, want %q", keep, got, want)
		}
	}
}

// Half past one at night in Berlin is on the previous day in UTC in summer.
// Around a change of clocks, retention loses only the night that shares its
// UTC day with the next.
func TestRetainOverDaylightSaving(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	for _, first := range []time.Time{time.Date(2026, 3, 26, 1, 30, 0, 0, berlin), time.Date(2026, 10, 22, 1, 30, 0, 0, berlin)} {
		var list []backups.Archive
		days := map[string]bool{}
		for i := range 7 {
			a := taken(first.AddDate(0, 0, i))
			list = append(list, a)
			days[a.Begun.UTC().Format(time.DateOnly)] = true
		}
		decisions := backups.Retain(backups.Keep{Daily: 7}, list, list[6].At)
		stay := 0
		for _, f := range decisions {
			if !f.Remove {
				stay++
			}
		}
		if stay != len(days) || stay < 6 || decisions[list[6].Run].Remove {
			t.Errorf("from %s: %d of 7 nights stay, on %d days", first, stay, len(days))
		}
	}
	// In the afternoon no two exports share a day.
	var list []backups.Archive
	for i := range 400 {
		list = append(list, taken(time.Date(2026, 1, 1, 15, 0, 0, 0, berlin).AddDate(0, 0, i)))
	}
	stay := 0
	for _, f := range backups.Retain(backups.Keep{Daily: 400}, list, list[399].At) {
		if !f.Remove {
			stay++
		}
	}
	if stay != 400 {
		t.Errorf("%d of 400 afternoons stay", stay)
	}
}

// anyArchives returns archives with random times, names and states.
func anyArchives(r *rand.Rand, now time.Time) []backups.Archive {
	pick := func(some ...string) string { return some[r.IntN(len(some))] }
	var list []backups.Archive
	for i := range r.IntN(60) {
		a := taken(now.Add(-time.Duration(r.Int64N(int64(500*24*time.Hour))) + time.Duration(r.IntN(3))*24*time.Hour).Truncate(time.Minute))
		a.Run = fmt.Sprintf("run%d", i)
		a.Verdict = pick("verified", "verified", "verified", "suspect")
		a.Seen = pick("", "", "", backups.Sound, backups.Damaged, backups.Altered)
		a.Operation = pick("export cluster", "export cluster", "export node")
		a.Contents = pick("", "", "", "--redis", "--exclude-redis")
		switch r.IntN(10) {
		case 0:
			a.Path = "/mnt/nas/mine.tgz"
		case 1:
			a.Path, a.Scheduled = "/mnt/nas/nightly.tgz", true
		}
		list = append(list, a)
	}
	return list
}

// Of any archives, retention keeps the newest good one of each series and
// those that people named. After its removals, it decides the same again.
func FuzzRetain(f *testing.F) {
	for seed := range uint64(200) {
		f.Add(seed, uint8(seed%8), uint8(seed%5), uint8(seed%13), uint8(seed%3), uint8(seed%7))
	}
	f.Fuzz(func(t *testing.T, seed uint64, daily, weekly, monthly, last, within uint8) {
		now := time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)
		keep := backups.Keep{Last: int(last % 9), Daily: int(daily % 40), Weekly: int(weekly % 20), Monthly: int(monthly % 20), Within: [4]int{2: int(within)}}
		list := anyArchives(rand.New(rand.NewPCG(seed, 1)), now)
		decisions := backups.Retain(keep, list, now)
		left := slices.DeleteFunc(slices.Clone(list), func(a backups.Archive) bool { return decisions[a.Run].Remove })
		standsFor := func(a backups.Archive) string { return a.Operation + a.Node + a.Contents }
		newest := map[string]backups.Archive{}
		for _, a := range list {
			if own := path.Base(a.Path) != "mine.tgz"; a.Good() && own && !a.Begun.After(now) && !a.Begun.Before(newest[standsFor(a)].Begun) {
				newest[standsFor(a)] = a
			}
		}
		for _, a := range list {
			decision, ok := decisions[a.Run]
			last := newest[standsFor(a)]
			switch {
			case !ok || decision.Remove == (decision.Why != ""):
				t.Fatalf("%s: the fate of %+v is %+v", keep, a, decision)
			case decision.Remove && (a.Path == "/mnt/nas/mine.tgz" || a.Begun.After(now) || a.Seen != "" && a.Seen != backups.Sound || keep == backups.Keep{}):
				t.Fatalf("%s: %+v goes", keep, a)
			case decision.Remove && !last.Begun.After(a.Begun) && last.Begun != a.Begun:
				t.Fatalf("%s: %+v goes, and no later one is verified", keep, a)
			}
		}
		for of, last := range newest {
			if !slices.ContainsFunc(left, func(a backups.Archive) bool { return standsFor(a) == of && a.Good() && a.Begun.Equal(last.Begun) }) {
				t.Fatalf("%s: the last verified one of %s goes: %+v", keep, of, last)
			}
		}
		for run, decision := range backups.Retain(keep, left, now) {
			if decision.Remove {
				t.Fatalf("%s: %s goes only the second time", keep, run)
			}
		}
	})
}

// A hook that dumps on all nodes: each node's dumps of the last days stay.
func TestDumpsOfAllNodesStay(t *testing.T) {
	now := time.Date(2026, 12, 23, 8, 0, 0, 0, time.UTC)
	var all []backups.Archive
	for day := range 3 {
		for _, node := range []string{"10.0.0.11", "10.0.0.12"} {
			at := now.AddDate(0, 0, -day-1)
			all = append(all, backups.Archive{Run: fmt.Sprintf("%s-%d", node, day), Of: "r", File: "dump the node", Operation: "export cluster", Cluster: "prod",
				Node: node, Path: fmt.Sprintf("/b/%d.dump", day), Size: 9, Verdict: "verified", Begun: at, At: at})
		}
	}
	for id, decision := range backups.Retain(backups.Keep{Daily: 7}, all, now) {
		if decision.Remove {
			t.Errorf("daily: 7 removes %s", id)
		}
	}
}

// Retention leaves alone what a person has named, so it has to know every name that alsbot gives.
func TestEveryNameThatAlsbotGivesIsItsOwn(t *testing.T) {
	for name, own := range map[string]bool{
		"helion-export-prod-20261226T065248Z.tgz":                    true,
		"helion-export-prod-yqy5gvt2qr-20261226T065248Z.suspect.tgz": true,
		"helion-export-prod-20261226T065248Z-yqy5gvt2qr.suspect.tgz": true,
		"helion-export-prod-20261226T065248Z-forever123.tgz":         false,
	} {
		if backups.OwnName(name) != own {
			t.Errorf("OwnName(%s) is %t", name, !own)
		}
	}
}

func TestAnArchiveThatLacksAPathReplacesNoneThatHasIt(t *testing.T) {
	all := times(t, "2026-03-01 03:00", "2026-03-02 03:00", "2026-03-03 03:00", "2026-03-04 03:00", "2026-03-05 03:00", "2026-03-06 03:00")
	for i := 3; i < len(all); i++ {
		all[i].Notes.Add(source.NoPath, "/srv/app")
	}
	decisions := backups.Retain(backups.Keep{Daily: 2}, all, all[5].At.AddDate(0, 1, 0))
	var staying []int
	for i, a := range all {
		if !decisions[a.Run].Remove {
			staying = append(staying, i)
		}
	}
	if !slices.Equal(staying, []int{1, 2, 4, 5}) {
		t.Errorf("the archives %v stay: %v", staying, decisions)
	}
}

func TestRetentionOfAdoptedArchives(t *testing.T) {
	list := times(t, "2027-01-01 03:00", "2027-01-02 03:00", "2027-01-03 03:00", "2027-01-04 03:00", "2027-01-05 03:00")
	recovered := list[4].At
	stays := func(now time.Time, seen map[int]string) (days string) {
		all := slices.Clone(list)
		for i, state := range seen {
			all[i].AdoptedFrom, all[i].AdoptedAt = "/copies", recovered
			all[i].Seen = state
		}
		for i := range all {
			all[i].Scheduled = true
		}
		decisions := backups.Retain(backups.Keep{Last: 1}, all, now)
		for i, a := range all {
			if !decisions[a.Run].Remove {
				days += fmt.Sprint(i)
			}
		}
		return days
	}
	for name, c := range map[string]struct {
		after time.Duration
		seen  map[int]string
		want  string
	}{
		"unread ones stay":                  {100 * 24 * time.Hour, map[int]string{0: "", 1: backups.Present}, "014"},
		"the last one stays for a month":    {24 * time.Hour, map[int]string{0: backups.Sound, 1: backups.Sound}, "14"},
		"verified ones go after that":       {31 * 24 * time.Hour, map[int]string{0: backups.Sound, 1: backups.Sound}, "4"},
		"newer ones push no own backup out": {31 * 24 * time.Hour, map[int]string{3: "", 4: backups.Sound}, "234"},
	} {
		if got := stays(recovered.Add(c.after), c.seen); got != c.want {
			t.Errorf("%s: %s stay, and not %s", name, got, c.want)
		}
	}
}
