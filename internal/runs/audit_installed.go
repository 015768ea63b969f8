package runs

import (
	"cmp"
	"slices"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/changelogstore"
	"alsbot/internal/runs/auditlog"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file records in the audit log which packages a run of `os patch` or `os undo` has installed on which hosts, however the run
// has ended. The entries come just before that of the run's end.

// hostsInEntry keeps an entry from growing with the cluster.
const hostsInEntry = 100

// patchesOS reports whether a run is one of alsbot's own `os patch` or `os undo` that has started.
func (r *Run) patchesOS() bool {
	return (osupdates.IsPatch(r.Request) || osupdates.IsUndo(r.Request)) && r.Plan != nil && !r.Started.IsZero()
}

// noteInstalled appends the entries of a run that ends. Hosts that got the same packages share one.
func noteInstalled(tx store.Tx, r Run) error {
	if !r.patchesOS() {
		return nil
	}

	planned := osupdates.UpdatesOf(r.Cluster, *r.Plan)
	installations := r.installations(planned)
	if len(installations) == 0 {
		return nil
	}

	note := func(detail string, what changelog.Installation) error {
		return auditlog.Note(tx, auditlog.Entry{By: System, Action: auditlog.ActionInstalled, Run: r.ID, Cluster: r.Request.Cluster,
			Detail: detail, Change: &auditlog.Change{Installed: &what}})
	}

	var err error
	for _, named := range fixesOf(tx, planned) {
		err = cmp.Or(err, note("the CVEs that are named for "+prose.Count(len(named), "update"), changelog.Installation{Fixes: named}))
	}

	for _, one := range installations {
		for hosts := range slices.Chunk(one.Hosts, hostsInEntry) {
			var names []string
			for _, host := range hosts {
				names = append(names, host.Name)
			}
			detail := prose.Count(len(one.Packages), "package") + " on " + prose.UpToThree(names)
			err = cmp.Or(err, note(detail, changelog.Installation{Hosts: hosts, Packages: one.Packages}))
		}
	}

	return err
}

// installations returns the hosts by the packages that they got. The verdict knows that for a host that it has read again. Otherwise
// the installation's exit status counts, which is 0 only if dpkg lists all planned versions.
func (r *Run) installations(planned *changelog.Planned) (all []changelog.Installation) {
	read := map[string]model.OSNode{}
	if r.Verdict != nil && r.Verdict.Data.OS != nil {
		for _, n := range r.Verdict.Data.OS.Nodes {
			read[n.Node] = n
		}
	}

	wanted := map[string][]int{}
	for _, group := range planned.Groups {
		for _, node := range group.Nodes {
			wanted[node] = group.Packages
		}
	}

	for _, s := range r.Steps {
		if !osupdates.IsInstallation(s.Step) && !osupdates.IsUndoing(s.Step) || !s.Sent {
			continue
		}

		node := s.Step.Turn.Node
		changed := read[node].Changed
		var got []changelog.Package
		for _, i := range wanted[node] {
			p := planned.Packages[i]
			if slices.Contains(changed, p.Name) || changed == nil && s.Exit != nil && *s.Exit == 0 {
				got = append(got, p)
			}
		}

		if len(got) == 0 {
			continue
		}

		at := slices.IndexFunc(all, func(one changelog.Installation) bool { return slices.Equal(one.Packages, got) })
		if at < 0 {
			at = len(all)
			all = append(all, changelog.Installation{Packages: got})
		}

		all[at].Hosts = append(all[at].Hosts, changelog.Host{Name: node, Time: cmp.Or(s.Ended, s.Started)})
	}

	return all
}

// fixesOf returns what the changelogs of a plan's packages name, by the keys of their spans, in parts that each fit an entry.
// The store may know more by now than the plan did.
func fixesOf(tx store.Tx, planned *changelog.Planned) (parts []map[string]changelog.Fixes) {
	done := map[changelog.Span]bool{{}: true}
	space := 0
	for _, p := range planned.Packages {
		if done[p.Span] {
			continue
		}

		done[p.Span] = true
		fixes, err := changelogstore.Get(tx, p.Span)
		if err != nil { // A record that can't be read must not keep the run from ending. Its CVEs are unknown.
			fixes = changelog.Fixes{}
		}

		fixes.Since = cmp.Or(fixes.Since, planned.WaitingSince(p))
		space -= len(fixes.CVEs) + 1
		if space < 0 {
			parts = append(parts, map[string]changelog.Fixes{})
			space = changelog.MaxCVEs - len(fixes.CVEs)
		}

		parts[len(parts)-1][p.Span.Key()] = fixes
	}

	return parts
}
