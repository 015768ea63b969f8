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

// Upgrade migrates a cluster's alerts from alsbot 1.6.0, and the mutes of the problems in its list. Some problems have other IDs now.
// It reports whether it changed any, so that the list is out of date now.
func Upgrade(tx store.Tx, cfg *config.Config, list problem.List) (hasChanged bool, err error) {
	f, err := newFollower(tx, Pass{Config: cfg, List: list})
	if err != nil {
		return false, err
	}

	for _, a := range f.alerts {
		// Release 1.6.0 didn't store About.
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

	hasMovedMutes, err := f.upgradeMutes()
	if err != nil {
		return false, err
	}
	return hasChanged || hasMovedMutes, nil
}

// upgradeAlert migrates an open alert of alsbot 1.6.0. It replaces the IDs of problems (subjects) that changed since then,
// and fills in what that release didn't store.
func (f *follower) upgradeAlert(a *problemstore.Alert) (err error) {
	for subject, stage := range maps.Clone(a.Open) {
		for _, p := range f.problemsWithOldSubject(subject) {
			delete(a.Open, subject)
			a.Open[p.Subject] = stage
			if p.Kind == problem.LeakingPin { // An apt pin that doesn't hold already had a message of its own, so this alert gets none.
				a.Voice = problemstore.ByRead
			}
		}
	}

	a.About = slices.Sorted(maps.Keys(a.Open))
	f.changed[a] = true

	// In 1.6.0, webhooks got these events without an alert, and they still wait for their ends.
	if event := problem.Kind(a.Kind).Event(); event != problem.EventProblem {
		isMail := func(target string) bool { return IsMail(f.Config, target) }
		webhooks := slices.DeleteFunc(f.Config.Notified(event, f.cluster), isMail)
		a.Sent = prose.Unique(slices.Concat(a.Sent, webhooks))
		a.Informed = slices.Concat(a.Informed, webhooks)
	}

	if a.Voice == problemstore.Aloud && f.Config.HasSlack() { // Only the first message of a thread can be found again.
		a.Posted = 1
		a.Shown, err = json.Marshal(Message{ID: a.ID, Thread: a.Thread, Opens: true})
	}
	return err
}

// upgradeMutes moves each mute of alsbot 1.6.0 to the IDs (subjects) that its problems have now. It reports whether it moved any.
func (f *follower) upgradeMutes() (hasMoved bool, err error) {
	for subject, mute := range f.List.Facts.Mutes {
		if mute.Kind != "" { // A later release wrote this mute.
			continue
		}

		for _, p := range f.problemsWithOldSubject(subject) {
			mute.Kind = string(p.Kind)
			hasMoved = true
			if err := problemstore.DeleteMute(f.tx, f.cluster, subject); err != nil {
				return false, err
			}
			if err := problemstore.PutMute(f.tx, f.cluster, p.Subject, mute, f.now); err != nil {
				return false, err
			}
		}
	}
	return hasMoved, nil
}

// untypableIn160 matches the characters that alsbot 1.6.0 left out of a subject.
var untypableIn160 = regexp.MustCompile(`[^A-Za-z0-9._/@-]+`)

// problemsWithOldSubject returns the problems whose ID (subject) was the given one in alsbot 1.6.0, and is another one now.
// It returns none if a problem still has that ID.
func (f *follower) problemsWithOldSubject(subject string) []problem.Problem {
	isInUse := func(p problem.Problem) bool { return p.Subject == subject && p.Kind != problem.IdleMute }
	if slices.ContainsFunc(f.List.All, isInUse) {
		return nil
	}

	return f.List.Where(func(p problem.Problem) bool { return f.hadSubjectIn160(p, subject) }).All
}

// hadSubjectIn160 reports whether alsbot 1.6.0 would have given a problem the ID subject, such as "db1:disk:/data".
func (f *follower) hadSubjectIn160(p problem.Problem, subject string) bool {
	const maxName = 120

	switch {
	case p.Kind == problem.HostDown: // A node of ALS had a problem for each of its roles.
		rolePrefix := problem.SubjectOf(problem.RoleDown, p.Host, "") + ":"
		return !f.List.Facts.IsHosts() && strings.HasPrefix(subject, rolePrefix)
	case p.Kind == problem.LeakingPin: // Such a pin counted as an unfinished change.
		return subject == problem.SubjectOf(problem.Unfinished, p.Host, p.Run)
	case p.Name == "":
		return false
	}

	// The name was cut, and had hyphens in place of all characters that couldn't be typed.
	name := strings.Trim(untypableIn160.ReplaceAllString(p.Name, "-"), "-")
	name = name[:min(len(name), maxName)]
	oldSubject := strings.TrimSuffix(problem.SubjectOf(p.Kind, p.Host, "")+":"+name, ":")
	return subject == oldSubject
}
