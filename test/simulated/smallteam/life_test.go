package smallteam

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/sim/node"
)

// This file has what happens to the team's machines, whatever alsbot does.

const (
	oneDay   = 24 * time.Hour
	kernel   = "linux-image-generic"
	database = "postgresql-15" // Only db1 has this package, so staging can't test it.
)

var ordinary = strings.Fields(`curl sudo git vim libxml2 python3 perl libexpat1 libgnutls30 libkrb5-3 rsync libtiff6 bind9-libs
	libsqlite3-0 libpam0g libglib2.0-0 wget less tar gnupg libxslt1.1 libfreetype6 jq`)

// fix is a published security fix, or a patch of ALS.
type fix struct {
	name      string
	version   int // version is 0 for a patch.
	isBad     bool
	published time.Time
	runs      map[string]time.Time // runs has since when each host has run this version or a newer one.
	// testedFrom is when staging's test of the version has begun, or has had to begin again.
	testedFrom time.Time
	// requestedFor is the time of an approved request that a button has made for it.
	requestedFor time.Time
	// firstNights has, by host, the night that the first report has promised.
	firstNights map[string]time.Time
	// wasNamed is true if a report has needed somebody for it, and has said why.
	wasNamed bool
}

// life is a team, and the truth about its world.
type life struct {
	team
	dice  *rand.Rand
	fixes []*fix
	// joined has the hosts of the config, each with the time at which it was added.
	joined    map[string]time.Time
	edits     []string
	down      string
	bobIsAway bool
	// afternoons has what will happen, by the day.
	afternoons map[int][]func()
	// history has the updates that are yet to be published at their own hours.
	history []upload
	// hasNoBackups is true if the config only patches. plainDays is set if production is patched without a test, on "Thu" or on "*".
	hasNoBackups bool
	plainDays    string
}

func newLife(m team, seed uint64, packages ...string) *life {
	l := &life{team: m, dice: rand.New(rand.NewPCG(seed, 0)), joined: map[string]time.Time{}, afternoons: map[int][]func(){}}
	for _, host := range hosts {
		l.joined[host] = time.Now()
		var all []node.Package
		for _, name := range packages {
			if name != database || host == "db1" {
				all = append(all, node.Package{Name: name, Installed: "1", Candidate: "1", Security: true, Reboot: name == kernel})
			}
		}
		m.must(m.Web.SetPackages(host, all))
	}
	if l.hasALS() {
		m.must(m.Nodes.Update(func(s *node.State) { s.Patches = nil }))
	}
	return l
}

func (l *life) hasALS() bool { return l.Nodes != l.Web }

func (l *life) on(day int, event func()) { l.afternoons[day] = append(l.afternoons[day], event) }

// publish puts the next version of a package into the archive. A harm, such as "breaks=nginx", makes it a bad one.
func (l *life) publish(name, harm string) {
	f := &fix{name: name, version: 2, isBad: harm != "", published: time.Now(), runs: map[string]time.Time{},
		firstNights: map[string]time.Time{}}
	if last := l.newest(name); last != nil {
		f.version = last.version + 1
	}
	for host := range l.joined {
		all, err := l.Web.Packages(host)
		l.must(err)
		if i := slices.IndexFunc(all, func(p node.Package) bool { return p.Name == name }); i >= 0 {
			all[i].Candidate, all[i].CVEs = strconv.Itoa(f.version), []string{fmt.Sprint("CVE-2027-", 1000+len(l.fixes))}
			if f.isBad {
				all[i].Bad, all[i].Harm = all[i].Candidate, harm
			}
		}
		l.must(l.Web.SetPackages(host, all))
	}
	l.fixes = append(l.fixes, f)
}

func (l *life) publishPatch() {
	f := &fix{name: fmt.Sprint("fix-", len(l.fixes)), published: time.Now(), runs: map[string]time.Time{},
		firstNights: map[string]time.Time{}}
	l.must(l.Nodes.Publish(node.Patch{Name: f.name, Description: "A fix.", Severity: "required", Roles: []string{"dea"}}))
	l.fixes = append(l.fixes, f)
}

// newest returns the version of a package that the archive has, or nil if it has had no fix.
func (l *life) newest(name string) *fix {
	for _, f := range slices.Backward(l.fixes) {
		if f.name == name {
			return f
		}
	}
	return nil
}

// edit changes the config, and has alsbot load it.
func (l *life) edit(old, replacement string) {
	l.edits = append(l.edits, old, replacement)
	l.Reload(configOfTheREADME(l.t, l.nas, l.edits...))
}

// planFixes publishes a fix on most working days of a week, and a kernel in every third week.
func (l *life) planFixes(week int) {
	for day := 7*week + monday; day <= 7*week+friday; day++ {
		if l.dice.IntN(6) > 0 {
			l.on(day, func() { l.publish(ordinary[l.dice.IntN(len(ordinary))], "") })
		}
	}
	if week%3 == 0 {
		l.on(l.workingDay(week), func() { l.publish(kernel, "") })
	}
	if l.hasALS() {
		l.on(l.workingDay(week), l.publishPatch)
	}
}

func (l *life) workingDay(week int) int { return 7*week + monday + l.dice.IntN(5) }

// An event plans what makes a week special.
type event func(l *life, week int)

var events = []event{badUpdate, deadHost, holiday, databaseFix, fileServerAway, newHost, retiredHost, blips, serviceDown, restart,
	droppedDatabase}

func badUpdate(l *life, week int) {
	day := l.workingDay(week)
	l.on(day, func() {
		l.publish("nginx", "breaks=nginx")
		l.publish("libc6", "")
		l.publish("openssl", "")
	})
	l.on(day+2+l.dice.IntN(3), func() { l.publish("nginx", "") })
}

func deadHost(l *life, week int) {
	l.on(7*week+tuesday, func() { l.down = "web1"; l.Web.SetDown("web1", true) })
	l.on(7*week+thursday+l.dice.IntN(2), func() { l.down = ""; l.Web.SetDown("web1", false) })
}

func holiday(l *life, week int) {
	l.on(7*week+tuesday, func() { l.bobIsAway = true })
	l.on(7*week+wednesday+l.dice.IntN(3), func() { l.bobIsAway = false })
}

func databaseFix(l *life, week int) { l.on(l.workingDay(week), func() { l.publish(database, "") }) }

func fileServerAway(l *life, week int) {
	day := 7*week + l.dice.IntN(5)
	l.on(day, func() { l.must(os.Rename(l.nas, l.nas+".away")) })
	l.on(day+1+l.dice.IntN(2), func() { l.must(os.Rename(l.nas+".away", l.nas)) })
}

// newHost and retiredHost change the config after the week's approval.
func newHost(l *life, week int) {
	l.on(7*week+wednesday, func() {
		like, err := l.Web.Packages("web1")
		l.must(err)
		l.must(l.Web.SetPackages(spare, like))
		l.joined[spare] = time.Now()
		for _, f := range l.fixes { // The new host is a clone, and has never lacked what web1 runs.
			f.runs[spare] = f.runs["web1"]
			f.firstNights[spare] = f.firstNights["web1"]
		}
		l.edit(`\{name: db1`, "{name: "+spare+", roles: [web]}, $0")
	})
}

func retiredHost(l *life, week int) {
	l.on(7*week+wednesday, func() {
		delete(l.joined, "web2")
		l.edit(`\{name: web2.*?\}, `, "")
		l.Web.SetDown("web2", true)
	})
}

// blips stops a service of staging for a quarter of an hour, on two days.
func blips(l *life, week int) {
	for _, day := range []int{saturday + l.dice.IntN(4), wednesday + l.dice.IntN(3)} {
		l.on(7*week+day, func() {
			l.must(l.Web.StopService("stage1", "cron"))
			l.check("staging")
			l.Sleep(15 * time.Minute)
			l.must(l.Web.StartService("stage1", "cron"))
			l.check("staging")
			for _, f := range l.fixes {
				if f.name == "libc6" && !f.testedFrom.IsZero() { // cron loads it.
					f.testedFrom = time.Now()
				}
			}
		})
	}
}

func serviceDown(l *life, week int) {
	day := 7*week + sunday + l.dice.IntN(2)
	l.on(day, func() { l.must(l.Web.StopService("db1", "cron")) })
	l.on(day+1, func() { l.must(l.Web.StartService("db1", "cron")) })
}

func restart(l *life, week int) {
	l.on(7*week+wednesday, func() {
		l.Stop()
		l.Sleep(10 * time.Minute)
		l.Start()
	})
}

func droppedDatabase(l *life, week int) {
	l.on(l.workingDay(week), func() { l.must(l.Web.DropDatabase("db1", "legacy")) })
}

// check is the check that alsbot makes every five minutes by default.
func (l *life) check(cluster string) {
	_, err := l.Engine().CheckRoles(l.t.Context(), cluster)
	l.must(err)
}
