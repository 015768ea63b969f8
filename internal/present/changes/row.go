package changes

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/work"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/internal/text/statewords"
	"alsbot/store"
)

// Row is one change.
type Row struct {
	Run        string           `json:"run"`
	Started    time.Time        `json:"started"`
	Ended      time.Time        `json:"ended,omitzero"`
	Cluster    string           `json:"cluster"`          // Cluster is the present name.
	Former     string           `json:"former,omitempty"` // Former is the cluster's name at the start, if that was another.
	Command    string           `json:"command"`
	Software   []string         `json:"software"` // Software has what was planned. Result says whether that came true.
	Requester  runs.Principal   `json:"requester"`
	Approvers  []runs.Principal `json:"approvers"`
	Reason     string           `json:"reason"`
	BrokeGlass bool             `json:"broke_glass"`
	Result     runs.State       `json:"result"`
	Details    string           `json:"details"`
	Entry      uint64           `json:"entry"` // Entry is the number of the audit entry of the start.
	// Unplanned has the patches that were installed although the plan didn't have them.
	Unplanned []string `json:"unplanned,omitempty"`
	// FromRecord is true if Software comes from the run's record, because the entry is of an earlier version.
	FromRecord bool `json:"from_record,omitempty"`
	// NotRecorded has the JSON names of the fields that are empty because they were not recorded.
	NotRecorded []string `json:"not_recorded,omitempty"`
	// Hosts has the hosts on which `os patch` has installed packages, whatever the run's result. CVEs has the IDs that the changelogs
	// of those packages name. HostsUnknown is true if the run still runs, or if an earlier alsbot has recorded it.
	Hosts        []string `json:"hosts,omitempty"`
	CVEs         []string `json:"cves,omitempty"`
	HostsUnknown bool     `json:"hosts_unknown,omitempty"`
	// Installed has the same by host and package, in a report by host. HostRows unfolds it.
	Installed []changelog.Installation `json:"installed,omitempty"`

	routine bool
	drained []string // drained has the nodes that the run may have put back in service.
}

// resultWords says how a run has ended, or that it hasn't.
func resultWords(state runs.State) string {
	if state == runs.Running {
		return "still running"
	}
	return statewords.Of(state).Name()
}

// story has the entries of one run.
type story struct {
	asked, start auditlog.Entry
	approvers    []runs.Principal
}

// row reads the entries of a run that has started. ok is false if the run turns out to be no change.
func (x *index) row(tx store.Tx, links []link) (r Row, ok bool, err error) {
	r = Row{Result: runs.Running, Entry: uint64(links[0].start)}
	var s story
	for _, l := range links {
		en, err := auditlog.EntryAt(tx, uint64(l.entry))
		if err != nil {
			return r, false, err
		}
		r.read(en, &s)
	}

	for _, seq := range x.later[r.Run] {
		en, err := auditlog.EntryAt(tx, uint64(seq))
		if err != nil {
			return r, false, err
		}
		r.addDetail(strings.TrimSuffix(afterwards[en.Action]+person(en.By)+": "+en.Detail, ": "))
	}

	change := s.start.Change
	clusterThen := s.start.Cluster
	// The entries of earlier versions don't describe their change.
	if change == nil {
		change, clusterThen = x.earlier(tx, s, &r)
	}

	r.Command = change.Command
	r.Software = change.Software
	r.drained = change.Drained
	r.Approvers = change.Approvers
	r.Reason = change.Reason
	r.Cluster = x.presentName(clusterThen, r.Entry)
	if r.Cluster != clusterThen {
		r.Former = clusterThen
	}

	r.Requester = s.asked.By
	if s.asked.Action == "" {
		r.NotRecorded = append(r.NotRecorded, "requester")
	}

	r.CVEs = r.namedCVEs()
	isRecorded := len(r.Installed) > 0 || change.ByHost && r.Result != runs.Running
	r.HostsUnknown = change.Operation == osupdates.Patch.Name && len(r.Software) > 0 && !isRecorded
	if !x.query.ByHost {
		r.Installed = nil
	}

	r.routine = isRoutine(tx, *change, r)
	return r, isChange(*change), nil
}

// read copies what the next audit entry of the run says into the row and the story.
func (r *Row) read(en auditlog.Entry, s *story) {
	switch en.Action {
	case actionAsked:
		s.asked = en
	case actionApproved:
		if !slices.ContainsFunc(s.approvers, func(p runs.Principal) bool { return p.ID == en.By.ID }) {
			s.approvers = append(s.approvers, en.By)
		}
	case actionGlass:
		r.BrokeGlass = true
	case actionInstalled:
		if en.Change != nil && en.Change.Installed != nil {
			r.addInstallation(*en.Change.Installed)
		}
	case actionCancel:
		r.addDetail(person(en.By) + " asked to cancel it")
	case string(runs.Running):
		s.start = en
		r.Run = en.Run
		r.Started = en.At
	default:
		end := cmp.Or(en.Change, &auditlog.Change{})
		r.Result = runs.State(en.Action)
		r.Ended = en.At
		r.Unplanned = end.Unplanned
		r.addDetail(cmp.Or(en.Detail, end.Summary))
		for _, other := range end.Besides {
			if !strings.Contains(r.Details, other) {
				r.addDetail("Also changed: " + other)
			}
		}
	}
}

func (r *Row) addDetail(sentence string) {
	if sentence != "" {
		r.Details = strings.TrimSpace(r.Details + " " + strings.TrimSuffix(sentence, ".") + ".")
	}
}

// isRoutine reports whether a change is a backup by a schedule, or the copying or pruning that alsbot does after a backup, and has
// succeeded. There are several each night, which would hide the other changes.
func isRoutine(tx store.Tx, change auditlog.Change, r Row) bool {
	if r.Result != runs.Succeeded || r.Requester.Source != runs.FromSchedule && r.Requester != runs.System {
		return false
	}
	if change.OnlyBacksUp {
		return true
	}

	// The entries of earlier releases don't say it. For alsbot's own commands the name is enough, and a procedure needs its record.
	if ops.Lookup(model.ALSCluster, change.Operation).Name != "" {
		return work.OfRequest(model.Request{Operation: change.Operation}).OnlyBacksUp()
	}

	recorded, _ := fromRecord(tx, r.Run)
	return recorded.OnlyBacksUp
}

// cleaned returns the row with every text made safe to show.
func (r Row) cleaned(clean func(string) string) Row {
	texts := []*string{&r.Run, &r.Cluster, &r.Former, &r.Command, &r.Reason, &r.Details, &r.Requester.ID, &r.Requester.Handle}
	for i := range r.Approvers {
		texts = append(texts, &r.Approvers[i].ID, &r.Approvers[i].Handle)
	}

	for _, one := range r.Installed {
		for i := range one.Hosts {
			texts = append(texts, &one.Hosts[i].Name)
		}
		for i := range one.Packages {
			texts = append(texts, &one.Packages[i].Name, &one.Packages[i].Old, &one.Packages[i].New)
		}
	}

	for _, list := range [][]string{r.Software, r.Unplanned, r.Hosts} {
		for i := range list {
			texts = append(texts, &list[i])
		}
	}

	for _, text := range texts {
		if *text != "" {
			*text = clean(*text)
		}
	}

	return r
}
