package baseline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

const shopListens = "LISTEN 0 1 *:8000 *:* cgroup:/system.slice/shop.service\n"

// withSite returns a look at a host whose nginx gives an answer for the service shop, which has some properties.
func withSite(said, shop string) Observation {
	const request = "a.example,a.example,127.0.0.1,80 "
	said, repeats, _ := strings.Cut(said, ",")
	ports := "LISTEN 0 1 *:80 *:* cgroup:/system.slice/nginx.service\n"
	if shop == enabled {
		ports += shopListens
	}
	return Read(answer(shop, "\nId=nginx.service\n"+strings.ReplaceAll(enabled, " ", "\n")+"host:ports\n"+ports+
		"host:sites\nsite "+request+said+"\nrepeats "+request+strings.ReplaceAll(repeats, ",", " ")+"\nend"))
}

const crashed = "LoadState=loaded ActiveState=failed UnitFileState=static"

func TestHowLongAWatchWaitsForASite(t *testing.T) {
	const never = time.Hour
	for name, row := range map[string]struct {
		first, then string
		changes     time.Duration
		shop        string
		beside      []string
		lost        []LossKind
		minutes     int
	}{
		"a redirect":                   {first: "302", changes: never},
		"a lasting 4xx":                {first: "421", changes: never, lost: []LossKind{SiteFails}, minutes: 3},
		"a 4xx of a start":             {first: "404", then: "200", changes: 2 * time.Minute, minutes: 2},
		"an error":                     {first: "500", changes: never, lost: []LossKind{SiteFails}, minutes: 1},
		"an error beside another turn": {first: "500", then: "200", changes: 10 * time.Minute, beside: []string{"db1"}, minutes: 10},
		"a slow start":                 {first: "502", then: "200", changes: 14 * time.Minute, minutes: 14},
		"no start":                     {first: "504", changes: never, lost: []LossKind{SiteFails}, minutes: 15},
		"a failed service":             {first: "502", changes: never, shop: crashed, lost: []LossKind{Failed, SiteFails}, minutes: 1},
		"a silent start":               {first: "hangs", then: "200", changes: 2 * time.Minute, minutes: 2},
		"silence":                      {first: "hangs", changes: never, lost: []LossKind{SiteSilent}, minutes: 3},
		"a limit after an answer":      {first: "200", then: "503 limited", changes: time.Second},
		"a limit after an error":       {first: "500", then: "429", changes: time.Second, lost: []LossKind{SiteFails}, minutes: 1},
		"a limit before an error":      {first: "429", then: "500", changes: 5 * time.Second, lost: []LossKind{SiteFails}, minutes: 1},
		"only a limit":                 {first: "429", changes: never, minutes: 1},
		"an address that has moved":    {first: "away", changes: never},
		"no client":                    {first: "unasked", changes: never, lost: []LossKind{SiteUnasked}, minutes: 3},
	} {
		w := Watch{Rules: usual, Baseline: Take(withSite("200", enabled), usual), Patience: time.Minute, Check: Check{Beside: row.beside},
			IsTrial: func([]string) bool { return true }}
		passed := time.Duration(0)
		for next := (Next{Wait: 1}); next.Wait > 0 && passed < never; passed += next.Wait {
			said := map[bool]string{true: row.first, false: row.then}[passed < row.changes]
			next = w.See(withSite(said, cmp.Or(row.shop, enabled)), time.Unix(1, 0).Add(passed))
		}
		const betweenLooks = 10 * time.Second
		if !slices.Equal(kinds(w.Check.Lost), row.lost) || int((passed+betweenLooks).Minutes()) != row.minutes {
			t.Errorf("%s leaves the losses %v after %s", name, w.Check.Lost, passed)
		}
	}
}

func TestWhatExcusesASite(t *testing.T) {
	b := Take(withSite("200", enabled), usual)
	for entry, excuses := range map[string]bool{"a.example": true, "*.EXAMPLE": true, "a.example.site": true, "sites": true, "nginx": true,
		"80": true, "443": false, "shop": false, "a": false, "a*": false} {
		if lost, _ := b.Compare(withSite("500", enabled), Patterns{entry}); (len(lost) == 0) != excuses {
			t.Errorf("with %s in roll.ignore, the losses are %v", entry, lost)
		}
	}
	down := withSite("502", crashed)
	if lost, _ := b.Compare(down, Patterns{"shop"}); !OnlySites(lost) {
		t.Errorf("with an ignored app, the losses are %v", lost)
	}
	if lost, _ := b.Without([]Loss{{Kind: Moved, Name: "shop.service"}}).Compare(down, nil); len(lost) > 0 {
		t.Errorf("after the app's failover, the losses are %v", lost)
	}
	if lost, _ := b.Without([]Loss{{Kind: Moved, Name: "nginx.service"}}).Compare(withSite("closed", enabled), nil); len(lost) > 0 {
		t.Errorf("after the server's failover, the losses are %v", lost)
	}
	if lost, _ := b.Compare(down, nil); !slices.Equal(Check{Lost: lost}.LostServices(), []string{"shop.service"}) {
		t.Errorf("the repair isn't only about the failed app: %v", lost)
	}
}

func TestAPageOfMaintenanceHidesNothingForGood(t *testing.T) {
	for _, row := range []struct {
		before, drained string
		isLost          bool
	}{{"200", "503", true}, {"200", "200", true}, {"500", "200", false}, {"500", "503", false}} {
		drained := withSite(row.drained, enabled)
		b := Take(drained, usual)
		b.AddNoted(withSite(row.before, enabled).Answering(nil), drained, true)
		inTurn, _ := b.While(Drained).Compare(drained, nil)
		if after := b.While(InService).Recheck(withSite("500", enabled), usual); len(inTurn) > 0 || (len(after) > 0) != row.isLost {
			t.Errorf("%+v has the losses %v, and then %v", row, inTurn, after)
		}
	}
}

func TestAServerThatTheUndrainCannotStartLosesItsSite(t *testing.T) {
	b := Baseline{Sites: withSite("200", enabled).Answering(nil)}
	b.Sites[0].Only, b.Sites[0].Server = InService, "shop.service"
	for server, isLost := range map[string]bool{crashed: true, enabled: true, "LoadState=loaded ActiveState=inactive": false} {
		l := Read(answer(server, "host:ports\nhost:sites\nsite a.example,a.example,127.0.0.1,80 closed\nend"))
		if lost, _ := b.Compare(l, nil); (len(lost) > 0) != isLost {
			t.Errorf("%s has the losses %v", server, lost)
		}
	}
}

// watchInTurns gives a watch some answers over and over, until it has its result.
func watchInTurns(t *testing.T, w *Watch, answers string) {
	t.Helper()
	said, now := strings.Fields(answers), time.Unix(1, 0)
	for i, next := 0, (Next{Wait: 1}); next.Wait > 0; i++ {
		if now = now.Add(next.Wait); i > 1000 {
			t.Fatalf("the watch of %s doesn't end", answers)
		}
		next = w.See(withSite(said[i%len(said)], enabled), now)
	}
}

func TestWhichFailuresMakeALostSite(t *testing.T) {
	for _, row := range []struct {
		answers    string // Commas join the answers of one look.
		isUnsteady bool
		lost       []LossKind
	}{
		{answers: "500" + strings.Repeat(" 200", 99)},
		{answers: "500 200 200", lost: []LossKind{Unsteady}},
		{answers: "200,200,500,200", lost: []LossKind{Unsteady}},
		{answers: "200,502,200,502", lost: []LossKind{Unsteady}},
		{answers: "200,200,500,200 200,500,200,200" + strings.Repeat(" 200,200,200,200", 99)},
		{answers: "200,200,500,200", isUnsteady: true},
		{answers: "500 500 500 200 500 200", lost: []LossKind{SiteFails}},
		{answers: "500", lost: []LossKind{SiteFails}},
		{answers: "500 500 500 500 500 500 200", isUnsteady: true},
		{answers: "500", isUnsteady: true, lost: []LossKind{SiteFails}},
	} {
		b := Take(withSite("200"+strings.Repeat(",200", 8), enabled), usual)
		b.NoteUnsteady(func(string) bool { return row.isUnsteady })
		w := &Watch{Rules: usual, Baseline: b, Patience: time.Minute, IsTrial: func([]string) bool { return true }}
		watchInTurns(t, w, row.answers)
		if !slices.Equal(kinds(w.Check.Lost), row.lost) || len(w.Check.Reported) > 0 {
			t.Errorf("%.30s leaves the losses %v, and reports %v", row.answers, w.Check.Lost, w.Check.Reported)
		}
	}
}

func TestANew4xxIsALossOnlyWithinATurn(t *testing.T) {
	for _, row := range []struct {
		was, is string
		isLost  bool
	}{{"200", "404", true}, {"301", "403", true}, {"401", "404", false}, {"200", "429", false}, {"404", "200", false}} {
		b, now := Take(withSite(row.was, enabled), usual), withSite(row.is, enabled)
		inTurn, _ := b.Compare(now, nil)
		if between := b.BetweenTurns().Recheck(now, usual); (len(inTurn) > 0) != row.isLost || len(between) > 0 {
			t.Errorf("%+v has the losses %v in a turn, and %v between turns", row, inTurn, between)
		}
	}
}

func TestWhichServiceIsRestartedForASite(t *testing.T) {
	services := ""
	for i, name := range []string{"nginx", "blog", "supervisor", "redis-server", "ssh"} {
		services += "\nId=" + name + ".service\n" + strings.ReplaceAll(enabled, " ", "\n")
		services += fmt.Sprintf("\nhost:ports\nLISTEN 0 1 *:%d *:* cgroup:/system.slice/%s.service\nhost:units\n", 80+i, name)
	}
	for targets, want := range map[string]string{
		"8000": "[shop] [shop]", "/run/blog.sock": "[blog] [blog]", "8000 7": "[shop] [shop]", "": "[] []", "away": "[] []",
		"8000 81": "[blog shop] []", "8000 away": "[shop] []", "unknown": "[blog shop] []",
		"82": "[supervisor] []", "83": "[redis-server] []", "84": "[] []",
	} {
		l := Read(answer(enabled, services+"host:ports\n"+shopListens+"host:holders\nu_str /var/run/blog.sock /system.slice/blog.service blog\n"+
			"host:sites\nsite a.example,a.example,127.0.0.1,80 200\nbehind a.example "+targets+"\ntargets 81 8000\nend"))
		behind := l.Backends([]Loss{{Name: "a.example.site"}})["a.example.site"]
		if got := strings.ReplaceAll(fmt.Sprint(behind, l.Restartable(usual, nil)), ".service", ""); got != want {
			t.Errorf("%q has %s behind it and to restart, want %s", targets, got, want)
		}
		if units := l.Restartable(usual, Patterns{"shop", "blog"}); len(units) > 0 {
			t.Errorf("os.never_restart doesn't protect %q", units)
		}
	}
}
