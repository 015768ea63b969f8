package changes

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// This file lists the changes by host: one row for each package that `os patch` has installed on a host.

// HostRow is one package on one host.
type HostRow struct {
	Installed time.Time `json:"installed"` // Installed is the run's start if the host isn't recorded.
	Cluster   string    `json:"cluster"`
	Host      string    `json:"host"` // Host is "" if it isn't recorded. The package was only planned then.
	Package   string    `json:"package"`
	Old       string    `json:"old"` // Old is "" for a package that is new to the host, or if it isn't recorded.
	New       string    `json:"new"`
	CVEs      []string  `json:"cves"`
	// Changelog is "read", "incomplete" if it may name more CVEs, or "unknown".
	Changelog string `json:"changelog"`
	// Since is the changelog's date of the fix, or else when alsbot first saw it. Days is the time from then to the installation.
	// Both are missing for an update that is no security update.
	Since     time.Time        `json:"since,omitzero"`
	Days      *int             `json:"days,omitempty"`
	Run       string           `json:"run"`
	Result    runs.State       `json:"result"` // Result is that of the whole run, which may have failed on another host.
	Approvers []runs.Principal `json:"approvers"`
}

// addInstallation takes over an audit entry about a run's packages.
func (r *Row) addInstallation(one changelog.Installation) {
	r.Installed = append(r.Installed, one)
	for _, host := range one.Hosts {
		r.Hosts = append(r.Hosts, host.Name)
	}
}

// fixes returns what the changelogs of the change's packages name, by the keys of their spans.
func (r Row) fixes() map[string]changelog.Fixes {
	all := map[string]changelog.Fixes{}
	for _, one := range r.Installed {
		maps.Copy(all, one.Fixes)
	}
	return all
}

// namedCVEs returns the IDs that the changelogs of the installed packages name.
func (r Row) namedCVEs() []string {
	fixes := r.fixes()
	var lists [][]string
	for _, one := range r.Installed {
		for _, p := range one.Packages {
			lists = append(lists, fixes[p.Span.Key()].CVEs)
			delete(fixes, p.Span.Key())
		}
	}
	return changelog.Union(lists...)
}

// HostRows calls fn with each package on each host, in the order of the changes, until fn returns an error.
func (r Report) HostRows(fn func(HostRow) error) error {
	return r.Rows(func(change Row) error { return change.eachHostRow(fn) })
}

func (r Row) eachHostRow(fn func(HostRow) error) (err error) {
	base := HostRow{Installed: r.Started, Cluster: r.Cluster, CVEs: []string{}, Changelog: "unknown", Run: r.Run, Result: r.Result,
		Approvers: r.Approvers}
	for i := 0; r.HostsUnknown && i < len(r.Software) && err == nil; i++ {
		row := base
		row.Package, row.New, _ = strings.Cut(r.Software[i], " ")
		err = fn(row)
	}

	fixes := r.fixes()
	for _, one := range r.Installed {
		for _, host := range one.Hosts {
			for i := 0; i < len(one.Packages) && err == nil; i++ {
				p := one.Packages[i]
				err = fn(base.with(host, p, fixes[p.Span.Key()]))
			}
		}
	}

	return err
}

// with returns the row of a package on a host.
func (r HostRow) with(host changelog.Host, p changelog.Package, fixes changelog.Fixes) HostRow {
	r.Installed = host.Time
	r.Host = host.Name
	r.Package = p.Name
	r.Old = p.Old
	r.New = p.New
	switch {
	case fixes.IsKnown() && fixes.Partial:
		r.Changelog = "incomplete"
	case fixes.IsKnown():
		r.Changelog = "read"
	}

	if len(fixes.CVEs) > 0 {
		r.CVEs = fixes.CVEs
	}

	if !fixes.Since.IsZero() {
		r.Since = fixes.Since
		r.Days = new(max(int(host.Time.Sub(fixes.Since).Hours())/24, 0))
	}

	return r
}

// HostCells is a HostRow in words.
type HostCells struct{ Host, Old, CVEs, Days, Result string }

// Cells returns the row in words. short names only a few CVEs.
func (r HostRow) Cells(short bool) HostCells {
	c := HostCells{Host: cmp.Or(r.Host, notRecorded), Old: r.Old, CVEs: listed(r.CVEs, short), Result: resultWords(r.Result)}
	switch r.Changelog {
	case "unknown":
		c.CVEs = r.Changelog
	case "incomplete":
		c.CVEs = strings.TrimSpace(c.CVEs + " (the changelog is incomplete)")
	}

	if r.Days != nil {
		c.Days = strconv.Itoa(*r.Days)
	}
	return c
}

// listed joins all names, or with short the first few.
func listed(names []string, short bool) string {
	if short {
		return prose.UpToThree(names)
	}
	return strings.Join(names, ", ")
}

// HostsAndCVEs returns the last two cells of a change. short names only a few of each.
func (r Row) HostsAndCVEs(short bool) (hosts, cves string) {
	if r.HostsUnknown {
		return notRecorded, notRecorded
	}
	return listed(r.Hosts, short), listed(r.CVEs, short)
}

var hostHeads = []string{"Installed (UTC)", "Installed (local)", "Cluster", "Host", "Package", "Old version", "New version", "CVEs",
	"Fix known since (UTC)", "Days from fix to installation", "Run", "Result of the run", "Approvers"}

func (r HostRow) csv(zone *time.Location) []string {
	const whole = false
	c := r.Cells(whole)
	cells := []string{utc(r.Installed), r.Installed.In(zone).Format(localForm)}
	for _, text := range []string{r.Cluster, c.Host, r.Package, c.Old, r.New, c.CVEs} {
		cells = append(cells, textCell(text))
	}
	return slices.Concat(cells, []string{utc(r.Since), c.Days, textCell(r.Run), textCell(c.Result), textCell(people(r.Approvers))})
}
