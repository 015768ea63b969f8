package changes

import (
	"cmp"
	"maps"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// This file lists the changes by host: one row for each package that `os patch` installed on a host.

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
	// Since is the changelog's date of the fix, or else when alsbot first saw the fix. Days is the time from then to the installation.
	// Both are missing for an update that is no security update.
	Since     time.Time        `json:"since,omitzero"`
	Days      *int             `json:"days,omitempty"`
	Run       string           `json:"run"`
	Result    runs.State       `json:"result"` // Result is the result of the whole run, which may have failed on another host.
	Approvers []runs.Principal `json:"approvers"`
}

// addInstallation adds the packages and hosts of an audit entry about an installation to the row.
func (r *Row) addInstallation(installation changelog.Installation) {
	r.Installed = append(r.Installed, installation)
	for _, host := range installation.Hosts {
		r.Hosts = append(r.Hosts, host.Name)
	}
}

// fixes returns what the changelogs of the run's installed packages say, such as the CVEs that they fix. The keys are those of
// changelog.Span, which is the update of one source package from one version to another.
func (r Row) fixes() map[string]changelog.Fixes {
	fixesBySpan := map[string]changelog.Fixes{}
	for _, installation := range r.Installed {
		maps.Copy(fixesBySpan, installation.Fixes)
	}
	return fixesBySpan
}

// namedCVEs returns the CVE IDs that the changelogs of the installed packages name.
func (r Row) namedCVEs() []string {
	fixes := r.fixes()
	var lists [][]string
	for _, installation := range r.Installed {
		for _, pkg := range installation.Packages {
			lists = append(lists, fixes[pkg.Span.Key()].CVEs)
			delete(fixes, pkg.Span.Key()) // Packages from one source package share a changelog, whose IDs are needed only once.
		}
	}
	return changelog.Union(lists...)
}

// HostRows calls fn with each package on each host, in the order of the changes, until fn returns an error.
func (r Report) HostRows(fn func(HostRow) error) error {
	return r.Rows(func(change Row) error { return change.eachHostRow(fn) })
}

// eachHostRow calls fn with a row for each package on each host of the change, until fn returns an error. If the hosts aren't
// recorded, each planned package gets one row without a host.
func (r Row) eachHostRow(fn func(HostRow) error) error {
	base := HostRow{
		Installed: r.Started, Cluster: r.Cluster, CVEs: []string{}, Changelog: "unknown",
		Run: r.Run, Result: r.Result, Approvers: r.Approvers,
	}

	if r.HostsUnknown {
		for _, software := range r.Software {
			row := base
			row.Package, row.New, _ = strings.Cut(software, " ")
			if err := fn(row); err != nil {
				return err
			}
		}
	}

	fixes := r.fixes()
	for _, installation := range r.Installed {
		for _, host := range installation.Hosts {
			for _, pkg := range installation.Packages {
				if err := fn(base.withPackage(host, pkg, fixes[pkg.Span.Key()])); err != nil {
					return err
				}
			}
		}
	}

	return nil
}

// withPackage returns the report's row, filled in for one package that was installed on one host. fixes is what the package's changelog
// says: which CVEs the update fixes, and since when.
func (r HostRow) withPackage(host changelog.Host, pkg changelog.Package, fixes changelog.Fixes) HostRow {
	r.Installed = host.Time
	r.Host = host.Name
	r.Package = pkg.Name
	r.Old = pkg.Old
	r.New = pkg.New

	switch {
	case fixes.IsKnown() && fixes.Partial:
		r.Changelog = "incomplete"
	case fixes.IsKnown():
		r.Changelog = "read"
	}

	if len(fixes.CVEs) > 0 {
		r.CVEs = fixes.CVEs
	}

	// Only a security update has this date. The auditor sees how many days passed from the fix to its installation.
	if !fixes.Since.IsZero() {
		r.Since = fixes.Since
		days := int(host.Time.Sub(fixes.Since).Hours()) / 24
		r.Days = new(max(days, 0))
	}

	return r
}

// HostCells contains the fields of a HostRow that have to be put into words for a table.
type HostCells struct{ Host, Old, CVEs, Days, Result string }

// Cells returns the row in words. If short is true, only the first few CVEs are named.
func (r HostRow) Cells(short bool) HostCells {
	cells := HostCells{Host: cmp.Or(r.Host, notRecorded), Old: r.Old, CVEs: joinNames(r.CVEs, short), Result: resultWords(r.Result)}
	switch r.Changelog {
	case "unknown":
		cells.CVEs = r.Changelog
	case "incomplete":
		cells.CVEs = strings.TrimSpace(cells.CVEs + " (the changelog is incomplete)")
	}

	if r.Days != nil {
		cells.Days = strconv.Itoa(*r.Days)
	}
	return cells
}

// joinNames joins all names, or only the first few if short is true.
func joinNames(names []string, short bool) string {
	if short {
		return prose.UpToThree(names)
	}
	return strings.Join(names, ", ")
}

// HostsAndCVEs returns the last two cells of a change. If short is true, each cell names only the first few hosts or CVEs.
func (r Row) HostsAndCVEs(short bool) (hosts, cves string) {
	if r.HostsUnknown {
		return notRecorded, notRecorded
	}
	return joinNames(r.Hosts, short), joinNames(r.CVEs, short)
}

var hostHeads = []string{"Installed (UTC)", "Installed (local)", "Cluster", "Host", "Package", "Old version", "New version", "CVEs",
	"Fix known since (UTC)", "Days from fix to installation", "Run", "Result of the run", "Approvers"}

// csv returns the cells of a row, in the order of hostHeads.
func (r HostRow) csv(zone *time.Location) []string {
	const shorten = false
	c := r.Cells(shorten)

	cells := []string{utc(r.Installed), r.Installed.In(zone).Format(localTimeLayout)}
	for _, text := range []string{r.Cluster, c.Host, r.Package, c.Old, r.New, c.CVEs} {
		cells = append(cells, textCell(text))
	}
	return append(cells, utc(r.Since), c.Days, textCell(r.Run), textCell(c.Result), textCell(describeApprovers(r.Approvers)))
}
