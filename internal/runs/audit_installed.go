package runs

import (
	"cmp"
	"slices"
	"time"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/changelogstore"
	"alsbot/internal/runs/auditlog"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file records in the audit log which packages or images a run installed on which hosts, also if the run
// failed. These entries come just before the entry of the run's end.

// maxHostsInEntry keeps an audit entry from growing with the cluster.
const maxHostsInEntry = 100

// patchesOS reports whether a run is one of alsbot's own `os patch` or `os undo`, and has started.
func (r *Run) patchesOS() bool {
	isOSChange := osupdates.IsPatch(r.Request) || osupdates.IsUndo(r.Request)
	return isOSChange && r.Plan != nil && !r.Started.IsZero()
}

// changesImages reports whether a run is alsbot's own `stacks update` or `stacks undo`, and has started.
func (r *Run) changesImages() bool {
	return stacks.ChangesImages(r.Request) && r.Plan != nil && !r.Started.IsZero()
}

// noteInstalled records in the audit log what an update or an undo installed: first the CVEs that the updates fix, then the packages
// or images and their hosts. Hosts that got the same share an entry. It is called when the run ends.
func noteInstalled(tx store.Tx, r Run) error {
	installations := r.Installations()
	if len(installations) == 0 {
		return nil
	}

	noun := "image"
	var fixesByEntry []map[string]changelog.Fixes
	if r.patchesOS() {
		noun = "package"
		fixesByEntry = fixesOf(tx, osupdates.UpdatesOf(r.Cluster, *r.Plan))
	}

	note := func(detail string, installation changelog.Installation) error {
		return auditlog.Note(tx, auditlog.Entry{By: System, Action: auditlog.ActionInstalled, Run: r.ID, Cluster: r.Request.Cluster,
			Detail: detail, Change: &auditlog.Change{Installed: &installation}})
	}

	for _, fixes := range fixesByEntry {
		detail := "the CVEs that are named for " + prose.Count(len(fixes), "update")
		if err := note(detail, changelog.Installation{Fixes: fixes}); err != nil {
			return err
		}
	}

	for _, installation := range installations {
		for hosts := range slices.Chunk(installation.Hosts, maxHostsInEntry) {
			var names []string
			for _, host := range hosts {
				names = append(names, host.Name)
			}

			detail := prose.Count(len(installation.Packages), noun) + " on " + prose.UpToThree(names)
			if err := note(detail, changelog.Installation{Hosts: hosts, Packages: installation.Packages}); err != nil {
				return err
			}
		}
	}

	return nil
}

// Installations returns the packages or images that an update or an undo installed, with their hosts. It returns nil for other runs.
func (r *Run) Installations() []changelog.Installation {
	switch {
	case r.patchesOS():
		return r.installations(osupdates.UpdatesOf(r.Cluster, *r.Plan))
	case r.changesImages():
		return r.imageInstallations()
	}
	return nil
}

// imageInstallations lists each image as a package whose name is its tag with its stack, and whose versions are digests. A stack counts
// if the verdict says that its switch has begun. Without such a verdict, each switch counts that was sent.
func (r *Run) imageInstallations() (groups []changelog.Installation) {
	isJudged := r.Verdict != nil && r.Verdict.Data.Images != nil

	var hosts []string
	imagesOn := map[string][]changelog.Package{}
	endedOn := map[string]time.Time{}
	for _, step := range r.Steps {
		host := step.Step.Node
		stack, isSwitch := stacks.SwitchedBy(step.Step)
		hasBegun := slices.ContainsFunc(r.stackResults(), func(s model.StackResult) bool { return s.Host == host && s.Stack == stack })
		if !isSwitch || !step.Sent || (isJudged && !hasBegun) {
			continue
		}

		hosts = append(hosts, host)
		endedOn[host] = cmp.Or(step.Ended, step.Started)

		change, _ := r.Plan.Images.ChangeOf(host, stack)
		for _, image := range change.Images {
			imagesOn[host] = append(imagesOn[host], changelog.Package{Name: image.Tag + " in " + stack, Old: image.From, New: image.To})
		}
	}

	for _, host := range prose.Unique(hosts) {
		groups = addInstallation(groups, changelog.Host{Name: host, Time: endedOn[host]}, imagesOn[host])
	}
	return groups
}

// installations finds out which of the planned packages each host got, and groups the hosts that got the same packages. For a host
// that was inspected after the run, the verdict says which packages changed. Otherwise the installation's exit status counts, which
// is 0 only if dpkg lists all planned versions.
func (r *Run) installations(planned *changelog.Planned) (groups []changelog.Installation) {
	changedOn := map[string][]string{}
	if r.Verdict != nil && r.Verdict.Data.OS != nil {
		for _, inspected := range r.Verdict.Data.OS.Nodes {
			changedOn[inspected.Node] = inspected.Changed
		}
	}

	plannedOn := map[string][]int{} // The values are indexes into planned.Packages.
	for _, group := range planned.Groups {
		for _, node := range group.Nodes {
			plannedOn[node] = group.Packages
		}
	}

	for _, step := range r.Steps {
		installsPackages := osupdates.IsInstallation(step.Step) || osupdates.IsUndoing(step.Step)
		if !installsPackages || !step.Sent {
			continue
		}

		node := step.Step.Turn.Node
		// changedOn[node] is nil if no inspection says what changed on the host.
		allInstalled := changedOn[node] == nil && step.exitedWithZero()
		var installed []changelog.Package
		for _, i := range plannedOn[node] {
			pkg := planned.Packages[i]
			if allInstalled || slices.Contains(changedOn[node], pkg.Name) {
				installed = append(installed, pkg)
			}
		}

		if len(installed) > 0 {
			host := changelog.Host{Name: node, Time: cmp.Or(step.Ended, step.Started)}
			groups = addInstallation(groups, host, installed)
		}
	}

	return groups
}

// addInstallation adds a host to the group that got exactly these packages, or to a new group. It returns the updated groups.
func addInstallation(groups []changelog.Installation, host changelog.Host, packages []changelog.Package) []changelog.Installation {
	for i := range groups {
		if slices.Equal(groups[i].Packages, packages) {
			groups[i].Hosts = append(groups[i].Hosts, host)
			return groups
		}
	}
	return append(groups, changelog.Installation{Hosts: []changelog.Host{host}, Packages: packages})
}

// exitedWithZero reports whether the step's command is known to have ended with exit status 0.
func (s StepRecord) exitedWithZero() bool { return s.Exit != nil && *s.Exit == 0 }

// fixesOf returns the CVEs that a plan's updates fix, according to their changelogs. Each key stands for a span: the versions of one
// source package from the installed one to the new one. The result is divided into parts that each fit into an audit entry.
// The CVEs come from the store, which may know more by now than the plan.
func fixesOf(tx store.Tx, planned *changelog.Planned) (parts []map[string]changelog.Fixes) {
	done := map[changelog.Span]bool{{}: true} // A package without a span is skipped.
	space := 0                                // space is how many more CVEs fit into the last part.
	for _, pkg := range planned.Packages {
		if done[pkg.Span] {
			continue
		}

		done[pkg.Span] = true
		fixes, err := changelogstore.Get(tx, pkg.Span)
		if err != nil { // A record that can't be read must not keep the run from ending. Its CVEs are unknown.
			fixes = changelog.Fixes{}
		}

		fixes.Since = cmp.Or(fixes.Since, planned.WaitingSince(pkg))
		space -= len(fixes.CVEs) + 1
		if space < 0 {
			parts = append(parts, map[string]changelog.Fixes{})
			space = changelog.MaxCVEs - len(fixes.CVEs)
		}

		parts[len(parts)-1][pkg.Span.Key()] = fixes
	}

	return parts
}
