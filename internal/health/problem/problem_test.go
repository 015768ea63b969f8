package problem

import (
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/health/series"
	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/patch/openitem"
	"alsbot/internal/records/copystore"
	"alsbot/internal/records/problemstore"
)

var noon = time.Date(2027, time.January, 11, 12, 0, 0, 0, time.UTC)

// change is something that is true of a cluster.
type change func(*Facts)

// factsWith returns two plain hosts that are well, apart from some changes.
func factsWith(changes ...change) Facts {
	f := Facts{Cluster: "web", Hosts: []string{"web1", "db1"}, Now: noon, Roles: &model.RoleCount{},
		Items: openitem.List{Cluster: "web", Hosts: true}, Mutes: map[string]problemstore.Mute{}}
	f.Backups.Now, f.Stored.Began = noon, noon.AddDate(0, -1, 0)
	for _, apply := range changes {
		apply(&f)
	}
	return f
}

func sighted(s machine.CheckResult) change {
	return func(f *Facts) {
		f.CheckResults = append(f.CheckResults, s)
		if s.IsOutage() {
			f.Roles.Down++
		}
	}
}

func silent(host string) change {
	return sighted(machine.CheckResult{What: machine.Silent, Host: host})
}

func fullDisk(host, point string) change {
	return sighted(machine.CheckResult{What: machine.FullDisk, Host: host, Name: point, Percent: 99, Again: true})
}

func failedCheck(service string) change {
	return sighted(machine.CheckResult{What: machine.FailedCheck, Host: "web1", Name: "shop", Service: service})
}

func role(node, name, state string) change {
	return func(f *Facts) {
		f.Hosts = nil
		sighted(machine.CheckResult{What: machine.RoleDown, Host: node, Name: name, Cause: state})(f)
	}
}

func failed(services ...string) change {
	return func(f *Facts) {
		f.Items.Items = append(f.Items.Items, machine.ShownItem{Node: "web1", Kind: machine.FailedService, Subjects: services})
	}
}

func siteOn(server string) change {
	return func(f *Facts) { f.Sites = map[string]baseline.Sites{"web1": {{Name: "shop.site", Server: server}}} }
}

func dropped(kind source.Kind, server string) change {
	return func(f *Facts) {
		last := backups.Archive{Run: "b1", Node: "db1", Source: &source.Part{Kind: kind, Server: server, Database: "app"}}
		f.Losses = append(f.Losses, series.Loss{ID: "b1", Of: last})
	}
}

func muted(subjects ...string) change {
	return func(f *Facts) {
		for _, subject := range subjects {
			f.Mutes[subject] = problemstore.Mute{Until: noon.AddDate(0, 0, 6)}
		}
	}
}

func unreachable(f *Facts) {
	f.Contact = Contact{Clause: "unreachable since 11:00", Since: noon.Add(-time.Hour)}
}

func lacksBackup(isFirstDay bool, running string) change {
	return func(f *Facts) {
		f.Backups.Lacks, f.Backups.Take = true, "backups take @web"
		f.Backups.IsFirstDay, f.Backups.Running = isFirstDay, running
	}
}

func uncheckedSince(ago time.Duration) change {
	return func(f *Facts) {
		snapshot := &source.Snapshot{ID: "ab12", UncheckedSince: noon.Add(-ago)}
		good := &backups.Archive{Of: "r1", Verdict: backups.Verified, At: noon, Source: &source.Part{Snapshot: snapshot}}
		f.Backups.Series = []series.State{{Host: "web1", Name: "/srv", Good: good, Last: backups.Verified}}
	}
}

func vanished(ago time.Duration) change {
	return func(f *Facts) {
		f.Backups.Vanished = map[string]copystore.Episode{"/nas": {Last: noon.Add(-ago), Count: 2}}
	}
}

func exposed(own string) change {
	return func(f *Facts) { f.OwnHost, f.Stored.ExposedIfOwn = own, []string{"db1"} }
}

// summaryOf has each problem's subject and level, and the subject of its cause.
func summaryOf(l List) string {
	var all []string
	for _, e := range Entries(l) {
		all = append(all, strings.TrimSuffix(e.Subject+" "+e.Level+" < "+e.Follows, " < "))
	}
	return strings.Join(all, "; ")
}

func TestFind(t *testing.T) {
	const day = 24 * time.Hour
	for name, tt := range map[string]struct {
		changes []change
		want    string
	}{
		"all is well":   {nil, ""},
		"a silent host": {[]change{silent("web1")}, "web1 urgent"},
		"what was seen on a host follows its absence": {[]change{fullDisk("web1", "/"), silent("web1"), fullDisk("db1", "/")},
			"web1 urgent; web1:disk:/ needs you < web1; db1:disk:/ needs you"},
		"all follows a lost contact": {[]change{unreachable, fullDisk("db1", "/")},
			"cluster:contact urgent; db1:disk:/ needs you < cluster:contact"},

		"a check that fails for its own reason": {[]change{failed("worker"), failedCheck("")},
			"web1:role:shop urgent; web1:service:worker urgent"},
		"a check that asks for a failed service": {[]change{failed("nginx"), failedCheck("nginx")},
			"web1:role:shop urgent < web1:service:nginx; web1:service:nginx urgent"},
		"a site follows its server": {[]change{failed("nginx", "shop.site"), siteOn("nginx")},
			"web1:service:nginx urgent; web1:service:shop.site urgent < web1:service:nginx"},
		"a site follows no other service": {[]change{failed("worker", "shop.site"), siteOn("nginx")},
			"web1:service:worker urgent; web1:service:shop.site urgent"},

		"a dead node of ALS": {[]change{role("10.0.0.12", "base", "UNREACHABLE"), role("10.0.0.12", "dea", "UNREACHABLE")},
			"10.0.0.12 urgent"},
		"a crashed role of ALS": {[]change{role("10.0.0.12", "dea", "FATAL")}, "10.0.0.12:role:dea urgent"},

		"two databases of one name, and one is muted": {
			[]change{dropped(source.PostgreSQL, ""), dropped(source.PostgreSQL, "docker/db"), muted("db1:gone:app:postgresql")},
			"db1:gone:app:postgresql-docker/db needs you; db1:gone:app:postgresql known"},
		"the mute of a host covers what follows": {[]change{silent("web1"), fullDisk("web1", "/"), muted("web1")},
			"web1 known; web1:disk:/ known < web1"},
		"but not the problems of a host that answers": {[]change{fullDisk("web1", "/"), muted("web1")}, "web1:disk:/ needs you; web1 noted"},
		"the mutes of all hosts cover the contact":    {[]change{unreachable, muted("web1", "db1")}, "db1 noted; web1 noted; cluster:contact known"},
		"no mute covers a lost run": {[]change{func(f *Facts) { f.Lost = []Run{{ID: "r1"}} }, muted("cluster:lost:r1")},
			"cluster:lost:r1 urgent"},

		"no backup":                   {[]change{lacksBackup(true, "")}, "cluster:overdue needs you"},
		"the first backup is running": {[]change{lacksBackup(true, "r1")}, "cluster:overdue on plan"},
		"it is running too late":      {[]change{lacksBackup(false, "r1")}, "cluster:overdue needs you"},

		"a repository has missed one check": {[]change{uncheckedSince(time.Minute)}, ""},
		"it has missed a day of checks":     {[]change{uncheckedSince(day)}, "web1:repository needs you"},
		"copies have vanished this week":    {[]change{vanished(7 * day)}, "cluster:vanished:/nas needs you"},
		"copies have vanished long ago":     {[]change{vanished(9 * day)}, ""},
		"the copies are on the own disk":    {[]change{exposed("db1")}, "db1:exposed needs you"},
		"alsbot runs elsewhere":             {[]change{exposed("")}, ""},

		"a doubt":                  {[]change{func(f *Facts) { f.Unknowns = []string{"hosts unknown"} }}, "cluster:unknown unknown"},
		"a doubt beside a problem": {[]change{func(f *Facts) { f.Unknowns = []string{"hosts unknown"} }, silent("db1")}, "db1 urgent"},
	} {
		if got := summaryOf(Find(factsWith(tt.changes...))); got != tt.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, tt.want)
		}
	}
}

func TestASubjectNamesOneThing(t *testing.T) {
	for _, tt := range []struct {
		kind       Kind
		name, want string
	}{
		{HostDown, "", "web1"},
		{CheckFails, "nginx runs", "web1:role:nginx-runs"},
		{BackupFailed, "商店 (PostgreSQL)", "web1:backup:商店-PostgreSQL"},
		{DataGone, "/srv/фото", "web1:gone:/srv/фото"},
		{DataGone, "/srv/📷", "web1:gone:/srv/📷"},
		{DataGone, "/srv/a-b", "web1:gone:/srv/a-b"},
		{DataGone, "/srv/a b", "web1:gone:/srv/a%20b"},
		{DataGone, "/srv/$(x);\u202e\xff", "web1:gone:/srv/%24%28x%29%3B%E2%80%AE%FF"},
	} {
		if got := SubjectOf(tt.kind, "web1", tt.name); got != tt.want {
			t.Errorf("%q has the subject %q, want %q", tt.name, got, tt.want)
		}
	}

	long := strings.Repeat("ф", 200)
	one, other := SubjectOf(DataGone, "web1", long+"1"), SubjectOf(DataGone, "web1", long+"2")
	if err := model.CheckValue("SUBJECT", model.KindSubject, one); one == other || err != nil {
		t.Errorf("two long names have the subjects %q and %q: %v", one, other, err)
	}
}

func TestProblemsOfOneSubjectCountOnce(t *testing.T) {
	l := List{All: []Problem{
		{Subject: "cluster:updates", Level: OnPlan, Text: "curl goes out"},
		{Subject: "cluster:updates", Level: NeedsYou, Text: "bash is late", Next: "os patch"},
		{Subject: "cluster:updates", Level: NeedsYou, Text: "zlib is missing", Next: "os status"},
	}}

	all := Entries(l)
	if len(all) != 1 || all[0].Text != "bash is late; zlib is missing" || all[0].Next != "os patch" || Count(l.All) != 1 {
		t.Errorf("the entries are %+v, and the count is %d", all, Count(l.All))
	}
}

func TestAFreezeTakesOutTheStepsThatItRefuses(t *testing.T) {
	for isRefused, want := range map[bool]Words{
		false: {Next: "backups take @web"},
		true:  {ByHand: "Lift the freeze, or wait for its end. Then type `backups take @web`."},
	} {
		frozen := func(f *Facts) { f.IsFrozenOut = func(step model.Typed) bool { return isRefused && step != "" } }
		l := Find(factsWith(lacksBackup(false, ""), frozen))

		for _, got := range []Words{l.All[0].Words, l.Lines()[0].Words} {
			if got.Next != want.Next || got.ByHand != want.ByHand {
				t.Errorf("refused %t: the step is %q, and by hand %q", isRefused, got.Next, got.ByHand)
			}
		}
	}
}

func TestEachMuteHasAPlainLine(t *testing.T) {
	l := Find(factsWith(fullDisk("db1", "/"), muted("db1:disk:/", "web1")))
	want := []string{"Known until 17 Jan: the disk / on db1 is 99 % full", "Noted: web1 is muted until 17 Jan"}
	if got := l.Plain(); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}

	if got := Headline(Entries(Find(factsWith(muted("web1"))))).Text; got != "All is well." {
		t.Errorf("with a mute and no problem, the headline is %q", got)
	}
}

func TestStatusSaysWhatTheListSays(t *testing.T) {
	for name, tt := range map[string]struct {
		changes []change
		concern bool
		summary string
	}{
		"all is well": {nil, false, "All 2 hosts are healthy."},
		"a full disk": {[]change{fullDisk("db1", "/")}, true, "1 of 2 hosts needs you. db1: works; / is 99 % full."},
		"it is muted": {[]change{fullDisk("db1", "/"), muted("db1:disk:/")}, false,
			"Nothing needs you. db1: works; / is 99 % full; known until 17 Jan."},
	} {
		var v model.Verdict
		v.Show([]model.Line{{Text: "All 2 hosts are healthy."}, {Icon: model.IconGood, Head: "web1", Text: "works"},
			{Icon: model.IconGood, Head: "db1", Text: "works"}})

		Find(factsWith(tt.changes...)).MarkStatus(&v)
		if v.Concern != tt.concern || v.Summary != tt.summary || v.Next.Empty() == tt.concern {
			t.Errorf("%s: the concern is %t, the summary %q, and the step %q", name, v.Concern, v.Summary, v.Next.Text)
		}
	}
}
