package alert

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file migrates the alerts and mutes of 1.6.0. That needs the config and the list of problems, so it can't be done when the store
// is opened. An alert of that release has no About, and a mute has no Kind.

// Upgrade migrates a cluster's alerts, and the mutes of the problems in its list. It reports whether the list is out of date now.
func Upgrade(tx store.Tx, cfg *config.Config, list problem.List) (hasChanged bool, err error) {
	f, err := newFollower(tx, Pass{Config: cfg, List: list})
	if err != nil {
		return false, err
	}

	for _, a := range f.alerts {
		if a.About == nil && a.IsOpen() {
			if err := f.upgradeAlert(a); err != nil {
				return false, err
			}
			hasChanged = true
		}
	}
	if err := f.save(); err != nil {
		return false, err
	}

	hasMoved, err := f.upgradeMutes()
	return hasChanged || hasMoved, err
}

func (f *follower) upgradeAlert(a *problemstore.Alert) (err error) {
	for subject, stage := range maps.Clone(a.Open) {
		for _, p := range f.renamedFrom(subject) {
			delete(a.Open, subject)
			a.Open[p.Subject] = stage
			if p.Kind == problem.LeakingPin { // It has had a message of its own.
				a.Voice = problemstore.ByRead
			}
		}
	}
	a.About = slices.Sorted(maps.Keys(a.Open))
	f.changed[a] = true

	// Webhooks have had these events from elsewhere, and wait for their ends.
	if event := problem.Kind(a.Kind).Event(); event != problem.EventProblem {
		isMail := func(target string) bool { return IsMail(f.Config, target) }
		webhooks := slices.DeleteFunc(f.Config.Notified(event, f.cluster), isMail)
		a.Sent, a.Informed = prose.Unique(slices.Concat(a.Sent, webhooks)), slices.Concat(a.Informed, webhooks)
	}

	if a.Voice == problemstore.Aloud && f.Config.HasSlack() { // Only the first message of a thread can be found again.
		a.Posted = 1
		a.Shown, err = json.Marshal(Message{ID: a.ID, Thread: a.Thread, Opens: true})
	}
	return err
}

func (f *follower) upgradeMutes() (hasMoved bool, err error) {
	for subject, m := range f.List.Facts.Mutes {
		if m.Kind != "" {
			continue
		}

		for _, p := range f.renamedFrom(subject) {
			m.Kind, hasMoved = string(p.Kind), true
			if err := problemstore.DeleteMute(f.tx, f.cluster, subject); err != nil {
				return false, err
			}
			if err := problemstore.PutMute(f.tx, f.cluster, p.Subject, m, f.now); err != nil {
				return false, err
			}
		}
	}
	return hasMoved, nil
}

// untypableIn160 matches what that release has left out of a subject.
var untypableIn160 = regexp.MustCompile(`[^A-Za-z0-9._/@-]+`)

// renamedFrom returns the problems that had a subject in 1.6.0, and have another one now.
func (f *follower) renamedFrom(subject string) []problem.Problem {
	const maxName = 120

	isInUse := func(p problem.Problem) bool { return p.Subject == subject && p.Kind != problem.IdleMute }
	if slices.ContainsFunc(f.List.All, isInUse) {
		return nil
	}

	return f.List.Where(func(p problem.Problem) bool {
		switch p.Kind {
		case problem.HostDown: // A node of ALS had a problem for each of its roles.
			return !f.List.Facts.IsHosts() && strings.HasPrefix(subject, problem.SubjectOf(problem.RoleDown, p.Host, "")+":")
		case problem.LeakingPin:
			return subject == problem.SubjectOf(problem.Unfinished, p.Host, p.Run)
		default:
			name := strings.Trim(untypableIn160.ReplaceAllString(p.Name, "-"), "-")
			return p.Name != "" && subject == strings.TrimSuffix(problem.SubjectOf(p.Kind, p.Host, "")+":"+name[:min(len(name), maxName)], ":")
		}
	}).All
}
