package changes

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/stacks"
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
	Former     string           `json:"former,omitempty"` // Former is the cluster's name at the start, if it was different.
	Command    string           `json:"command"`
	Software   []string         `json:"software"` // Software is what was planned. Result says whether the plan succeeded.
	Requester  runs.Principal   `json:"requester"`
	Approvers  []runs.Principal `json:"approvers"`
	Reason     string           `json:"reason"`
	BrokeGlass bool             `json:"broke_glass"`
	Result     runs.State       `json:"result"`
	Details    string           `json:"details"`
	Entry      uint64           `json:"entry"` // Entry is the number of the audit entry of the start.
	// Unplanned contains the patches that were installed although the plan didn't contain them.
	Unplanned []string `json:"unplanned,omitempty"`
	// FromRecord is true if Software comes from the run's record, because the entry is of an earlier version.
	FromRecord bool `json:"from_record,omitempty"`
	// NotRecorded contains the JSON names of the fields that are empty because they were not recorded.
	NotRecorded []string `json:"not_recorded,omitempty"`
	// Hosts contains the hosts on which the run installed packages or images, whatever the run's result. CVEs contains the IDs that the
	// changelogs of those packages name. HostsUnknown is true if the run still runs, or if an earlier version of alsbot recorded it.
	Hosts        []string `json:"hosts,omitempty"`
	CVEs         []string `json:"cves,omitempty"`
	HostsUnknown bool     `json:"hosts_unknown,omitempty"`
	// Installed contains the same by host and package. It is set only in a report by host, and HostRows turns it into rows.
	Installed []changelog.Installation `json:"installed,omitempty"`

	routine bool     // See isRoutine.
	drained []string // drained contains the nodes that the run may have put back in service.
}

// resultWords says how a run ended, or that it is still running.
func resultWords(state runs.State) string {
	if state == runs.Running {
		return "still running"
	}
	return statewords.Of(state).Name()
}

// runEntries contains the audit entries of a run's request and start, and the people who approved the run.
type runEntries struct {
	asked, start auditlog.Entry
	approvers    []runs.Principal
}

// row builds the report's row for a run that started, from the run's audit entries, to which links point. ok is false if the run turns
// out to be no change, such as a read.
func (idx *index) row(tx store.Tx, links []link) (r Row, ok bool, err error) {
	r = Row{Result: runs.Running, Entry: uint64(links[0].start)}
	entries, err := idx.readEntries(tx, links, &r)
	if err != nil {
		return r, false, err
	}

	change := entries.start.Change
	clusterThen := entries.start.Cluster
	// The entries of earlier versions don't describe their change.
	if change == nil {
		change, clusterThen = idx.reconstructChange(tx, entries, &r)
	}

	r.Command = change.Command
	r.Software = change.Software
	r.drained = change.Drained
	r.Approvers = change.Approvers
	r.Reason = change.Reason
	r.Cluster = idx.presentName(clusterThen, r.Entry)
	if r.Cluster != clusterThen {
		r.Former = clusterThen
	}

	r.Requester = entries.asked.By
	// The log has no entry for the run's request.
	if entries.asked.Action == "" {
		r.NotRecorded = append(r.NotRecorded, "requester")
	}

	// ByHost means that the run logs what it installs on each host. If it ended without such an entry, it installed nothing.
	hasEndedWithRecord := change.ByHost && r.Result != runs.Running
	areHostsRecorded := len(r.Installed) > 0 || hasEndedWithRecord
	listsHosts := slices.Contains([]string{osupdates.Patch.Name, stacks.Update.Name, stacks.Undo.Name}, change.Operation)
	plannedPackages := listsHosts && len(r.Software) > 0
	r.HostsUnknown = plannedPackages && !areHostsRecorded

	r.CVEs = r.namedCVEs()
	if !idx.query.ByHost {
		r.Installed = nil
	}

	r.routine = isRoutine(tx, *change, r)
	return r, isChange(*change), nil
}

// readEntries fills a run's row in the report from its audit entries, and returns what they say about its request, approvers and start.
// It reads the entries that links point to, and then those after the run's end, such as an acknowledgement.
func (idx *index) readEntries(tx store.Tx, links []link, r *Row) (runEntries, error) {
	var entries runEntries
	for _, l := range links {
		entry, err := auditlog.EntryAt(tx, uint64(l.entry))
		if err != nil {
			return runEntries{}, err
		}
		r.applyEntry(entry, &entries)
	}

	for _, seq := range idx.later[r.Run] {
		entry, err := auditlog.EntryAt(tx, uint64(seq))
		if err != nil {
			return runEntries{}, err
		}
		sentence := wordsAfterEnd[entry.Action] + describePerson(entry.By) + ": " + entry.Detail
		r.addDetail(strings.TrimSuffix(sentence, ": "))
	}

	return entries, nil
}

// applyEntry copies what one audit entry of a run says into the run's row in the report. It collects the request, the approvers and the
// start in entries, from which the caller completes the row.
func (r *Row) applyEntry(entry auditlog.Entry, entries *runEntries) {
	switch entry.Action {
	case actionAsked:
		entries.asked = entry
	case actionApproved:
		hasApproved := slices.ContainsFunc(entries.approvers, func(p runs.Principal) bool { return p.ID == entry.By.ID })
		if !hasApproved {
			entries.approvers = append(entries.approvers, entry.By)
		}
	case actionGlass: // Somebody started the run with --break-glass, without approval.
		r.BrokeGlass = true
	case actionInstalled:
		if entry.Change != nil && entry.Change.Installed != nil {
			r.addInstallation(*entry.Change.Installed)
		}
	case actionCancel:
		r.addDetail(describePerson(entry.By) + " asked to cancel it")
	case string(runs.Running):
		entries.start = entry
		r.Run = entry.Run
		r.Started = entry.At
	default: // The index links no other entries than these and the run's end.
		r.applyEnd(entry)
	}
}

// applyEnd copies the result of a run from the audit entry of its end, whose action is the run's final state.
func (r *Row) applyEnd(entry auditlog.Entry) {
	end := cmp.Or(entry.Change, &auditlog.Change{})
	r.Result = runs.State(entry.Action)
	r.Ended = entry.At
	r.Unplanned = end.Unplanned

	r.addDetail(cmp.Or(entry.Detail, end.Summary))
	for _, sideEffect := range end.Besides {
		if !strings.Contains(r.Details, sideEffect) {
			r.addDetail("Also changed: " + sideEffect)
		}
	}
}

// addDetail appends a sentence to the row's Details, with a period at its end. It ignores "".
func (r *Row) addDetail(sentence string) {
	if sentence != "" {
		r.Details = strings.TrimSpace(r.Details + " " + strings.TrimSuffix(sentence, ".") + ".")
	}
}

// isRoutine reports whether a change is a successful backup by a schedule, or the successful copying or pruning that alsbot does after
// a backup. There are several such changes each night, which would hide the other changes.
func isRoutine(tx store.Tx, change auditlog.Change, r Row) bool {
	isAutomatic := r.Requester.Source == runs.FromSchedule || r.Requester == runs.System
	if r.Result != runs.Succeeded || !isAutomatic {
		return false
	}
	if change.OnlyBacksUp {
		return true
	}

	// The audit entries of earlier releases lack OnlyBacksUp. For alsbot's own commands the name is enough. For a procedure from the
	// config, the run's stored record has to tell.
	isOwnCommand := ops.Lookup(model.ALSCluster, change.Operation).Name != ""
	if isOwnCommand {
		return work.OfRequest(model.Request{Operation: change.Operation}).OnlyBacksUp()
	}

	recorded, _ := changeFromRecord(tx, r.Run)
	return recorded.OnlyBacksUp
}

// cleaned returns the row with every text passed through clean, which makes it safe to show. It changes the row's slices in place.
func (r Row) cleaned(clean func(string) string) Row {
	texts := []*string{&r.Run, &r.Cluster, &r.Former, &r.Command, &r.Reason, &r.Details, &r.Requester.ID, &r.Requester.Handle}
	for i := range r.Approvers {
		texts = append(texts, &r.Approvers[i].ID, &r.Approvers[i].Handle)
	}

	for _, installation := range r.Installed {
		for i := range installation.Hosts {
			texts = append(texts, &installation.Hosts[i].Name)
		}
		for i := range installation.Packages {
			pkg := &installation.Packages[i]
			texts = append(texts, &pkg.Name, &pkg.Old, &pkg.New)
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
