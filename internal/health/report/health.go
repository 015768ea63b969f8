package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/health/problem"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// State is the condition of a cluster, or of one part of its health. The zero value is Unknown.
type State int

// The states. Unknown is never shown as good.
const (
	Unknown State = iota
	Good
	Bad
)

func (s State) String() string { return [...]string{"unknown", "good", "bad"}[s] }

// Part is one part of a cluster's health.
type Part struct {
	Name  problem.Part
	State State
	At    time.Time // At is when the part was last read, or zero if it never was.
	// Why says, as a clause, why the last reading may not describe the part now. It is "" if that reading is current.
	Why string
	// Check is the command that reads the part; "" if alsbot knows the part from its own records.
	Check model.Typed

	word   string // word is what texts call the part, if that isn't Name.
	busy   bool   // busy is true if the run in Health.AtWork is the reason for Why.
	absent bool   // absent is true if the cluster has no such part.
	// excused is true if the only reason for Why is a problem in the list, such as a muted host that doesn't answer.
	excused bool
}

// IsUnknown reports whether the part's reading is missing or out of date, and no problem explains that.
func (p Part) IsUnknown() bool { return p.Why != "" && !p.excused }

// Health is the condition of a cluster: its list of problems, and what that says of each part.
type Health struct {
	List problem.List

	Contact, Roles, Backup, Patches, Queue, Freeze, Maintenance Part

	// Problems contains the lines of the list that need a person, or that people chose, the worst first.
	// For an unreachable cluster, it contains only the lost contact.
	Problems []problem.Line
	// AtWork is a clause that says on which machines a run is in progress, or "". Such a run is no problem, and raises no alert.
	AtWork string

	// unknownImages contains a clause for each reason why images are unknown, as long as that needs nobody.
	unknownImages []string
}

// The buckets in which a cluster's health can change without a run or a message. A screen that stays open watches them.
const (
	ContactsBucket = "contacts"
	ReadingsBucket = "readings"
)

// A part of the health becomes unknown when its last reading is older than these limits.
const (
	RolesFresh   = time.Hour
	PatchesFresh = 26 * time.Hour // This allows for a daily schedule, with a margin.
	hourlyFresh  = 3 * time.Hour  // alsbot reads maintenance mode every hour, which also proves contact.
)

// Parts returns the parts that the cluster has, in a fixed order.
func (h Health) Parts() []Part {
	parts := []Part{h.Contact, h.Roles, h.Backup, h.Patches, h.Queue, h.Freeze, h.Maintenance}
	return slices.DeleteFunc(parts, func(p Part) bool { return p.absent })
}

// Unreachable reports whether there is no contact with the cluster's core, or with any of its plain hosts.
func (h Health) Unreachable() bool { return h.Contact.State == Bad }

// AreRolesWell reports whether no problem in the list contradicts a sentence such as "All hosts are healthy".
func (h Health) AreRolesWell() bool {
	contradicts := func(p problem.Problem) bool { return p.Level.NeedsPerson() || p.Level == problem.Known }
	return !slices.ContainsFunc(h.List.In(problem.OfContact, problem.OfRoles).All, contradicts)
}

// State is Bad if there is a problem, Good if every part is known and no run is at work on a machine, and Unknown otherwise.
func (h Health) State() State {
	switch {
	case len(h.Problems) > 0:
		return Bad
	case h.AtWork != "", len(h.unknownImages) > 0, slices.ContainsFunc(h.Parts(), Part.IsUnknown):
		return Unknown
	}
	return Good
}

// Unknowns returns clauses that say what is unknown about the cluster and why, such as "roles, patches not read yet".
// A clause about a run in progress (AtWork) comes first. Topics with the same reason share a clause.
// For an unreachable cluster it returns none, because the lost contact explains them all.
func (h Health) Unknowns() (clauses []string) {
	if h.Unreachable() {
		return nil
	}
	if h.AtWork != "" {
		clauses = append(clauses, h.AtWork)
	}

	var reasons []string
	namesByReason := map[string][]string{}
	for _, part := range h.Parts() {
		// If busy is true, the run in progress is the reason, and already has its clause.
		if !part.IsUnknown() || part.busy {
			continue
		}

		reason := "unknown: " + part.Why
		if part.At.IsZero() {
			reason = "not read yet"
		}

		namesByReason[reason] = append(namesByReason[reason], cmp.Or(part.word, string(part.Name)))
		if len(namesByReason[reason]) == 1 {
			reasons = append(reasons, reason)
		}
	}

	for _, reason := range reasons {
		clauses = append(clauses, strings.Join(namesByReason[reason], ", ")+" "+reason)
	}

	return append(clauses, h.unknownImages...)
}

// Rank orders clusters, the lowest first: by their worst problem, then those with an unknown part, then the healthy ones.
func (h Health) Rank() problem.Rank {
	switch h.State() {
	case Bad:
		return h.Problems[0].Rank
	case Unknown:
		return RankUnknown
	default:
		return RankGood
	}
}

// These ranks are for clusters without a problem. The first is shared with the least of the problems.
const (
	RankUnknown = problem.RankRest + iota
	RankGood
)

// Health judges what is known of a cluster: it lists the problems, and rates each topic, such as the backups, as good, bad or unknown.
// Times in its texts are in the zone of now.
func (c Cluster) Health(now time.Time) Health {
	h := c.parts(now)
	h.List = problem.Find(c.facts(now, h))

	for _, p := range []*Part{&h.Contact, &h.Roles, &h.Backup, &h.Patches, &h.Queue, &h.Freeze, &h.Maintenance} {
		p.State = p.stateFromProblems(h.List)
	}
	h.Problems = h.List.WithoutConsequences().Where(isShown).Lines()

	for _, p := range h.List.At(problem.Unknown).Where(problem.Problem.IsAboutImages).All {
		h.unknownImages = append(h.unknownImages, p.Text)
	}
	return h
}

// isShown reports whether a problem needs a person, or is a state that people chose.
func isShown(p problem.Problem) bool {
	isChosen := p.Level == problem.Chosen && p.Kind != problem.UnknownState
	return p.Level.NeedsPerson() || isChosen
}

// stateFromProblems rates one topic of a cluster's health, such as its patches. p.Why is set if the data about it is missing or outdated.
// While the cluster is unreachable, such a topic is Unknown even if it has problems, because those problems may have ended.
func (p Part) stateFromProblems(list problem.List) State {
	isStaleAndUnreachable := p.Why != "" && list.Facts.Contact.Clause != ""
	switch {
	case slices.ContainsFunc(list.In(p.Name).All, isShown) && !isStaleAndUnreachable:
		return Bad
	case p.Why != "":
		return Unknown
	}
	return Good
}

// parts begins the Health of a cluster. For each topic, such as the roles, it says when alsbot last read it (At), why that data may be
// out of date (Why), and which command reads it again (Check). It also sets AtWork, but doesn't yet rate the topics as good or bad.
func (c Cluster) parts(now time.Time) Health {
	h := Health{
		Contact: Part{
			Name:  problem.OfContact,
			At:    c.Contact.At,
			Why:   c.whyContactIsUnknown(now),
			Check: CheckAgain(c.Name),
			busy:  c.isRebooting(),
		},
		Roles: Part{
			Name:  problem.OfRoles,
			At:    c.Roles.at(),
			Why:   c.whyStale(c.Roles, "status", RolesFresh, now),
			Check: CheckAgain(c.Name),
			busy:  c.outdatedByWork(c.Roles) || len(c.OpenItems().Rebooting()) > 0,
		},
		Backup: Part{Name: problem.OfBackup},
		Patches: Part{
			Name:  problem.OfPatches,
			At:    c.Patches.at(),
			Why:   c.whyStale(c.Patches, "patch status", PatchesFresh, now),
			Check: model.Typed("patch status @" + c.Name),
		},
		Queue:  Part{Name: problem.OfQueue, At: now},
		Freeze: Part{Name: problem.OfFreeze, At: now},
		Maintenance: Part{
			Name:  problem.OfMaintenance,
			At:    c.Mode.at(),
			Why:   c.whyStale(c.Mode, "maintenance status", hourlyFresh, now),
			Check: model.Typed("maintenance status @" + c.Name),
			word:  "maintenance mode",
		},
		AtWork: c.atWork(),
	}

	if c.Backup != nil {
		h.Backup.At = c.Backup.At
	}

	if c.IsHosts() {
		h.adaptToHosts(c, now)
	}
	c.excuse(&h, now)
	return h
}

// excuse marks the topics of h, such as the patches, whose data is out of date only because the cluster or a muted host doesn't answer.
// That outage is already listed, so they aren't reported as unknown too.
func (c Cluster) excuse(h *Health, now time.Time) {
	switch {
	case c.Contact.Lost(): // The lost contact is a problem itself, unless it is muted.
		h.Roles.excused = true
		h.Patches.excused = true
		h.Maintenance.excused = true
	// Some muted hosts don't answer. The updates are excused if those of all other hosts are known.
	case len(c.away) > 0:
		h.Patches.excused = c.Answering().WhyOSIsStale(now) == ""
	}
}

// whyContactIsUnknown says why it is unknown whether the core can be reached; "" if it is known.
func (c Cluster) whyContactIsUnknown(now time.Time) string {
	switch {
	// The cluster is known to be unreachable.
	case c.Contact.Lost():
		return ""
	case c.isRebooting():
		return "a reboot is under way"
	case c.Contact.At.IsZero():
		return "not checked yet"
	case now.Sub(c.Contact.At) > hourlyFresh:
		return olderThan(hourlyFresh)
	}

	return ""
}

// whyStale says why the stored result of a command, such as `status`, may not describe the cluster now. It returns "" if it is current.
// reading is that result: one of c's own fields, such as c.Roles. It may be nil. maxAge is how long it counts.
func (c Cluster) whyStale(reading *LastRead, command string, maxAge time.Duration, now time.Time) string {
	isOfRoles := reading == c.Roles
	roles := reading.roles()
	areRolesUncertain := roles != nil && roles.WhyUncertain != ""

	switch {
	case c.Contact.Lost():
		return c.Contact.Sentence(c.Name)
	case reading == nil:
		return "no `" + command + "` has succeeded yet"
	case reading.Failed != "":
		return fmt.Sprintf("the last `%s` failed, in run %s", command, reading.Failed)
	// A periodic check failed. Such a check has no run.
	case !reading.FailedAt.IsZero():
		return fmt.Sprintf("the last `%s` failed", command)
	case reading.Unhealthy != "":
		return reading.Unhealthy + " has failed a check since the last `status`"
	case isOfRoles && areRolesUncertain:
		return roles.WhyUncertain
	case now.Sub(reading.At) > maxAge:
		return olderThan(maxAge)
	case reading.Since != "":
		return fmt.Sprintf("run %s may have changed the cluster since the last check", reading.Since)
	case isOfRoles && c.Contact.Since.After(reading.At): // The core may have restarted.
		return "the cluster was unreachable after the last check"
	}

	return ""
}

// olderThan says that a check is outdated, in words that stay true on a page that is open for hours.
func olderThan(maxAge time.Duration) string {
	return "the last check is more than " + prose.Duration(maxAge) + " old"
}
