package smallteam

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"time"

	"alsbot/sim/node"
)

// This file decides from the machines and the README's promises whether somebody has to act. It reads none of alsbot's records.

const maxWait = 14 * oneDay

var berlin, _ = time.LoadLocation("Europe/Berlin")

// next returns the first time after another at which Berlin's clocks show an hour.
func next(after time.Time, hour int) time.Time {
	t := after.Truncate(time.Hour).Add(time.Hour).In(berlin)
	for t.Hour() != hour {
		t = t.Add(time.Hour)
	}
	return t
}

// needing returns the hosts that need a fix. The ALS cluster counts as one host.
func (l *life) needing(f *fix) []string {
	switch {
	case f.version == 0:
		return []string{"als"}
	case f.name == database:
		return []string{"db1"}
	}
	return slices.Sorted(maps.Keys(l.joined))
}

// isRunning reports whether a host has a fix, and neither a process nor the kernel still runs the old code.
func (l *life) isRunning(f *fix, host string) bool {
	if f.version == 0 {
		all, err := l.Nodes.Patches()
		l.must(err)
		return slices.ContainsFunc(all, func(p *node.Patch) bool { return p.Name == f.name && len(p.Installed) > 0 })
	}
	all, err := l.Web.Packages(host)
	l.must(err)
	version, _ := strconv.Atoi(all[slices.IndexFunc(all, func(p node.Package) bool { return p.Name == f.name })].Installed)
	if version < f.version {
		return false
	}
	old, err := l.Web.OldCode(host)
	l.must(err)
	_, err = os.Stat(l.Web.Path(host, "/var/run/reboot-required"))
	return len(old) == 0 && os.IsNotExist(err)
}

// look notes the fixes that have begun to run. None may reach production before its two days are over.
func (l *life) look() {
	for _, f := range l.fixes {
		for _, host := range l.needing(f) {
			if !f.runs[host].IsZero() || !l.isRunning(f, host) {
				continue
			}
			f.runs[host] = time.Now()
			if host == "stage1" {
				f.testedFrom = time.Now()
			} else if l.readyAt(f).After(time.Now()) {
				l.t.Errorf("%s: %s has %s %d before its test has ended", today(), host, f.name, f.version)
			}
		}
	}
}

// readyAt returns when production may get a version. A request is made a day ahead, and has only what was published by then.
func (l *life) readyAt(f *fix) time.Time {
	switch {
	case f.version == 0, l.plainDays != "":
		return f.published
	case f.name == database:
		return next(f.published, 6).Add(2 * oneDay)
	case f.testedFrom.IsZero():
		return next(time.Now(), 1).Add(2 * oneDay)
	}
	return f.testedFrom.Add(2 * oneDay)
}

// promised returns the night in which the README's schedules bring a version to a host.
func (l *life) promised(f *fix, host string) time.Time {
	if host == "stage1" {
		return next(f.published, 1)
	}
	if !f.requestedFor.IsZero() {
		return f.requestedFor
	}
	night := next(slices.MaxFunc([]time.Time{l.readyAt(f), f.published.Add(oneDay), l.joined[host].Add(oneDay)}, time.Time.Compare), 3)
	if l.plainDays != "" { // Nobody is asked ahead.
		night = next(f.published, 3)
	}
	for night.Weekday() != time.Thursday && l.plainDays != "*" {
		night = next(night, 3)
	}
	return night
}

// isBehind reports whether a fix has missed its night on a host, or has no night within its 14 days.
func (l *life) isBehind(f *fix, host string) bool {
	offered := l.newest(f.name)
	night, deadline := l.promised(offered, host), f.published.Add(maxWait)
	switch {
	case !f.runs[host].IsZero():
		return false
	case offered.isBad:
		return time.Now().After(deadline)
	}
	first := f.firstNights[host]
	hasSlipped := !first.IsZero() && time.Now().After(first) && offered.requestedFor.IsZero() && !l.isAsked(night)
	return time.Now().After(night) || night.After(deadline) || hasSlipped
}

// isAsked reports whether the weekly request for a night has been made.
func (l *life) isAsked(night time.Time) bool { return l.plainDays == "" && time.Until(night) < oneDay }

// notePromises remembers the night that a report names for each fix. A bad version ends the promise.
// A night for which a request waits is no promise, because the report names it only "if somebody approves".
func (l *life) notePromises(namesADay bool) {
	for _, f := range l.fixes {
		for _, host := range l.needing(f) {
			offered, first := l.newest(f.name), f.firstNights[host]
			if offered.isBad {
				delete(f.firstNights, host)
			} else if night := l.promised(offered, host); namesADay && first.Before(time.Now()) && !l.isAsked(night) {
				f.firstNights[host] = night
			}
		}
	}
}

// backups returns the files of each host of production.
func (l *life) backups() map[string][]string {
	all := map[string][]string{}
	for host := range l.joined {
		if host != "stage1" {
			all[host] = l.files(l.Web.Path(host, backupDir), host+"-*")
		}
	}
	return all
}

// todo returns why somebody has to act. evening has the backups that the hosts had before the last night.
func (l *life) todo(evening map[string][]string) (reasons []string) {
	add := func(format string, args ...any) { reasons = append(reasons, fmt.Sprintf(format, args...)) }
	for host := range l.joined {
		if lost := l.Web.LostServices(host); host == l.down || len(lost) > 0 {
			add("%s is down, or lacks %v", host, lost)
		}
	}
	if !l.hasNoBackups {
		reasons = append(reasons, l.backupTroubles(evening)...)
	}
	for _, f := range l.fixes {
		for _, host := range l.needing(f) {
			if l.isBehind(f, host) {
				add("%s lacks %s %d", host, f.name, f.version)
			}
		}
	}
	slices.Sort(reasons)
	return reasons
}

func (l *life) backupTroubles(evening map[string][]string) (reasons []string) {
	add := func(format string, args ...any) { reasons = append(reasons, fmt.Sprintf(format, args...)) }
	copies := l.contents(l.files(l.nas, "alsbot-backup-*")...)
	for host, files := range l.backups() {
		fresh := slices.DeleteFunc(slices.Clone(files), func(file string) bool { return slices.Contains(evening[host], file) })
		if len(fresh) == 0 || slices.ContainsFunc(l.contents(fresh...), func(one string) bool { return !slices.Contains(copies, one) }) {
			add("%s lacks a backup or a copy", host)
		}
	}
	databases, err := l.Web.Databases("db1")
	l.must(err)
	if databases["legacy"] == nil {
		add("the database legacy is gone")
	}
	if _, err := os.Stat(l.nas); err != nil {
		add("the file server is away")
	}
	return reasons
}

func today() string { return time.Now().UTC().Format("Mon 2 Jan") }
