package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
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
	Name  string
	State State
	At    time.Time // At is when the part was last read, or zero if it never was.
	// Why says, as a clause, why the state is Unknown.
	Why string
	// Check is the command that reads the part; "" if alsbot knows the part from its own records.
	Check model.Typed
	// Concerns has what was wrong when the part was last seen, also if the cluster is unreachable now.
	Concerns []Concern

	word   string // word is what texts call the part, if that isn't Name.
	busy   bool   // busy is true if the run in Health.AtWork is the reason why the state is Unknown.
	absent bool   // absent is true if the cluster has no such part.
}

// Health is the condition of a cluster. Every screen, check, metric and alert prints this value, so they can't disagree.
type Health struct {
	Contact, Roles, Backup, Patches, Queue, Freeze, Maintenance Part

	// Problems lists what needs a person, the worst first. For an unreachable cluster, the lost contact is the only problem.
	// Work that is on plan is only among the concerns of its part, which monitoring reads.
	Problems []Concern
	// AtWork says, as a clause, on which machines a run is at work; "" if on none. That is no problem, and raises no alert.
	AtWork string
}

// The buckets in which a cluster's health can change without a run or a message. A screen that stays open watches them.
const (
	ContactsBucket = "contacts"
	ReadingsBucket = "readings"
)

// Intended reports whether people have probably chosen this state: a freeze, or maintenance mode that the hourly watch
// hasn't found left on. Screens show it, and it raises no alarm.
func (c Concern) Intended() bool {
	// A concern about maintenance mode has a Since only if the hourly watch has recorded it.
	return c.isBusy || c.Kind == Frozen || c.Kind == Maintenance && c.Since.IsZero()
}

// A part of the health becomes unknown when its last reading is older than these limits.
const (
	RolesFresh   = time.Hour
	PatchesFresh = 26 * time.Hour // This allows for a daily schedule, with a margin.
	hourlyFresh  = 3 * time.Hour  // alsbot reads maintenance mode every hour, which also proves contact.
)

// Parts returns the parts that the cluster has, in a fixed order.
func (h Health) Parts() []Part {
	all := []Part{h.Contact, h.Roles, h.Backup, h.Patches, h.Queue, h.Freeze, h.Maintenance}
	return slices.DeleteFunc(all, func(p Part) bool { return p.absent })
}

// Unreachable reports whether there is no contact with the cluster's core, or with any of its plain hosts.
func (h Health) Unreachable() bool { return h.Contact.State == Bad }

// State is Bad if there is a problem, Good if every part is known and no run is at work on a machine, and Unknown otherwise.
func (h Health) State() State {
	switch {
	case len(h.Problems) > 0:
		return Bad
	case h.AtWork != "", slices.ContainsFunc(h.Parts(), func(p Part) bool { return p.State == Unknown }):
		return Unknown
	}
	return Good
}

// Doubts returns clauses that say which parts are unknown and why, after AtWork if that is set. For an unreachable cluster it returns
// none, because the lost contact explains them all.
func (h Health) Doubts() (clauses []string) {
	if h.Unreachable() {
		return nil
	}
	if h.AtWork != "" {
		clauses = append(clauses, h.AtWork)
	}
	var reasons []string
	names := map[string][]string{}
	for _, p := range h.Parts() {
		if p.State != Unknown || p.busy {
			continue
		}
		why := "unknown: " + p.Why
		if p.At.IsZero() {
			why = "not read yet"
		}
		if p.Name == h.Maintenance.Name {
			p.Name += " mode"
		}
		names[why] = append(names[why], cmp.Or(p.word, p.Name))
		if len(names[why]) == 1 {
			reasons = append(reasons, why)
		}
	}
	for _, why := range reasons {
		clauses = append(clauses, strings.Join(names[why], ", ")+" "+why)
	}
	return clauses
}

// Rank orders clusters, the lowest first: by their worst problem, then those with an unknown part, then the healthy ones.
func (h Health) Rank() int {
	switch h.State() {
	case Bad:
		return h.Problems[0].Rank()
	case Unknown:
		return rankUnknown
	default:
		return rankGood
	}
}

// These ranks order problems everywhere. The last two are for clusters without a problem.
const (
	rankUnreachable = iota
	rankLost
	rankRoles
	rankDrained
	rankBackup
	rankLoss
	rankLate
	rankChange
	rankPatches
	rankRest
	rankUnknown
	rankGood
)

// Rank orders problems, the lowest first: unreachable; a run with an unknown outcome; roles down; a drained machine or a failed service;
// a backup that failed, is late or is missing; a lost archive or copy; a fix that is late;
// a change that broke off; urgent patches; the rest.
func (c Concern) Rank() int {
	switch {
	case c.Kind == Unreachable:
		return rankUnreachable
	case c.Kind == Lost, c.Kind == Node:
		return rankLost
	case c.Kind == Roles:
		return rankRoles
	case c.Kind == Drained, c.Kind == service:
		return rankDrained
	case c.Kind == Backup, c.Kind == export:
		return rankBackup
	case c.isLoss, c.isHazard:
		return rankLoss
	case c.Late:
		return rankLate
	case c.Kind == Change:
		return rankChange
	case c.Kind == Patches && c.Critical:
		return rankPatches
	}
	return rankRest
}

// Urgent reports whether a problem needs somebody now: lost contact, a run with an unknown outcome, or roles that are down.
func (c Concern) Urgent() bool { return c.Rank() <= rankRoles }

// Concerns lists what is wrong with a cluster, the worst first. It returns the Problems of its Health.
func (c Cluster) Concerns(now time.Time) []Concern { return c.Health(now).Problems }

// Health judges what is known of a cluster. Times in its texts are in the zone of now.
func (c Cluster) Health(now time.Time) Health {
	all := worstFirst(c.allConcerns(now))
	part := func(name string, at time.Time, why string, kinds ...string) Part {
		p := Part{Name: name, State: Good, At: at, Why: why}
		p.Concerns = slices.DeleteFunc(slices.Clone(all), func(w Concern) bool { return !slices.Contains(kinds, w.Kind) })
		if why != "" {
			p.State = Unknown
		} else if len(p.Concerns) > 0 {
			p.State = Bad
		}
		return p
	}
	var backedUp time.Time
	if c.Backup != nil {
		backedUp = c.Backup.At
	}
	h := Health{
		Contact:     part("contact", c.Contact.At, c.contactDoubt(now), Unreachable),
		Roles:       part("roles", c.Roles.at(), c.doubt(c.Roles, "status", RolesFresh, now), Roles, Drained, service, Change),
		Backup:      part("backup", backedUp, "", Backup, export, archives, copies, sizes, duration, rehearsal),
		Patches:     part("patches", c.Patches.at(), c.doubt(c.Patches, "patch status", PatchesFresh, now), Patches, oldCode),
		Queue:       part("queue", now, "", Lost, Node, other),
		Freeze:      part("freeze", now, "", Frozen),
		Maintenance: part("maintenance", c.Mode.at(), c.doubt(c.Mode, "maintenance status", hourlyFresh, now), Maintenance),
		Problems:    c.needsYou(all, now),
		AtWork:      c.atWork(),
	}
	h.Contact.busy = c.isRebooting()
	h.Roles.busy = c.outdatedByWork(c.Roles) || len(c.items().Rebooting()) > 0
	h.Contact.Check = CheckAgain(c.Name)
	h.Roles.Check = CheckAgain(c.Name)
	h.Patches.Check = model.Typed("patch status @" + c.Name)
	h.Maintenance.Check = model.Typed("maintenance status @" + c.Name)
	if c.IsHosts() {
		h.Patches = part("patches", c.Updates().At, c.osDoubt(now), Patches, oldCode)
		h.Patches.busy = c.outdatedByWork(c.OS)
		h.forHosts(c)
	}
	if h.Unreachable() {
		h.Problems = h.Contact.Concerns
	}
	return h
}

// Alert returns a concern as the hourly alerts report it, and whether they report it now. While a cluster is unreachable,
// most concerns wait until it is back. A run whose node is silent doesn't wait, because somebody has to decide about it.
// Nor does an overdue backup, because notify targets rely on that event.
func (c Cluster) Alert(about Concern) (_ Concern, due bool) {
	switch {
	case !c.Contact.Lost(), about.Kind == Node:
		return about, true
	case about.Kind == Backup:
		about.Do = CheckAgain(c.Name)
		return about, true
	}
	return about, false
}

// contactDoubt says why it is unknown whether the core can be reached; "" if it is known.
func (c Cluster) contactDoubt(now time.Time) string {
	switch {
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

// doubt says why the last reading of a command may not describe the cluster now. It returns "" if the reading is current.
func (c Cluster) doubt(l *Reading, command string, fresh time.Duration, now time.Time) string {
	switch {
	case c.Contact.Lost():
		return c.Contact.Sentence(c.Name)
	case l == nil:
		return "no `" + command + "` has succeeded yet"
	case l.Failed != "":
		return fmt.Sprintf("the last `%s` failed, in run %s", command, l.Failed)
	case !l.FailedAt.IsZero():
		return fmt.Sprintf("the last `%s` failed", command)
	case l.Unwell != "":
		return l.Unwell + " has failed a check since the last `status`"
	case l == c.Roles && l.roles() != nil && l.roles().Doubt != "":
		return l.roles().Doubt
	case now.Sub(l.At) > fresh:
		return olderThan(fresh)
	case l.Since != "":
		return fmt.Sprintf("run %s may have changed the cluster since the last check", l.Since)
	case l == c.Roles && c.Contact.Since.After(l.At): // The core may have restarted.
		return "the cluster was unreachable after the last check"
	}
	return ""
}

// olderThan says that a check is outdated, in words that stay true on a page that is open for hours.
func olderThan(fresh time.Duration) string {
	return "the last check is more than " + prose.Duration(fresh) + " old"
}

// allConcerns lists what is wrong with every part, in no particular order.
func (c Cluster) allConcerns(now time.Time) []Concern {
	var list concerns
	if c.Contact.Lost() {
		w := list.add(Unreachable, string(CheckAgain(c.Name)), "unreachable since %s: %s", clock(c.Contact.Since, now), c.Contact.Cause)
		w.Since = c.Contact.Since
		w.Critical = true
		w.byHand = "Check the machines, the network and the login."
	}
	for _, id := range c.Lost {
		list.add(Lost, "run "+id, "nobody knows how run %s ended, so changes wait", id)
	}
	if n := c.Roles.roles(); n != nil && n.Down > 0 && n.Doubt == "" {
		down := list.add(Roles, "status @"+c.Name, "%s", strings.TrimSuffix(n.Text, "."))
		down.Critical = true
		down.brief = n.Brief
		down.byHand = "Find out what has stopped the roles, and start them."
		if c.IsHosts() {
			down.byHand = "Start or repair the host. If it is gone, remove it from the config."
		}
	}
	list = append(list, asOne(itemConcerns(c.items(), machine.FailedService, service))...)
	review := "An approver should read it"
	if c.SelfReview {
		review = "Read it"
	}
	for _, r := range c.Unreviewed {
		list.add(other, "run "+r.ID, "%s started `%s` alone. %s, then type `acknowledge %s`", r.By, r.Text, review, r.ID)
	}
	if len(c.Freezes) > 0 {
		list.add(Frozen, "", "%s", c.Freezes[0])
	}
	list = c.withRepair(c.withMaintenance(append(list, c.lasting(now)...)))
	if n := c.Patches.patches(); n != nil && n.Urgent > 0 {
		missing := list.add(Patches, "patch status @"+c.Name, "%s missing", prose.Count(n.Urgent, "urgent patch"))
		missing.Critical = true
		missing.brief = prose.Count(n.Urgent, "urgent patch")
		missing.topic = topicPatches
	} else if n != nil && n.Doubt != "" { // kato's own count differs from its list.
		list.add(Patches, "patch status @"+c.Name, "%s", n.Doubt)
	}
	if c.IsHosts() {
		list = append(list, c.Updates().concerns()...)
	}
	return c.withLateFix(append(list, c.coverageConcerns(now)...), now)
}

// lasting returns the concerns that the hourly watch follows, each with the time at which it began.
func (c Cluster) lasting(now time.Time) []Concern {
	list := c.recorded(now)
	for _, w := range c.Watches {
		if i := slices.IndexFunc(list, func(is Concern) bool { return is.Kind == w.Kind }); i >= 0 {
			list[i].Since = w.Since
		} else {
			list = append(list, w)
		}
	}
	return list
}

// withMaintenance corrects the hourly watch's concern about maintenance mode by the newest reading.
func (c Cluster) withMaintenance(list concerns) concerns {
	i := slices.IndexFunc(list, func(w Concern) bool { return w.Kind == Maintenance })
	switch {
	case c.Mode == nil:
	case i >= 0 && c.Mode.Data.Maintenance == "off" && c.Mode.At.After(list[i].Since):
		return slices.Delete(list, i, i+1)
	// A reading's Since names a run that may have switched the mode after the reading.
	case i < 0 && c.Mode.Data.Maintenance == "on" && c.Mode.Since == "":
		list.add(Maintenance, "maintenance status @"+c.Name, "maintenance mode is on")
	}
	return list
}
