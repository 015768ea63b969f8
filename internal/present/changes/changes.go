// Package changes answers an auditor's question: what was changed in a period, by whom, with whose approval, and how it ended. It
// computes the answer from the audit log, so it reaches further back than the records of runs. A change is a run that started
// and isn't a read. The package decides no access: the caller says which clusters a person may read.
package changes

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// Source is what a report is made from.
type Source struct {
	Config *config.Config
	Store  store.Store
	Clean  func(string) string // Clean masks secrets, and makes a text one harmless line.
}

// Report is the answer to a query.
type Report struct {
	Header Header
	// Rows calls fn with each change in the order of their starts, until fn returns an error. It reads the changes as it goes, so a
	// report of any length needs little memory.
	Rows func(fn func(Row) error) error
}

// Header is what a reader has to know before the rows.
type Header struct {
	Since    time.Time `json:"since,omitzero"` // Since is zero if the period begins with the audit log.
	Until    time.Time `json:"until"`          // Until is the first moment after the period.
	Zone     string    `json:"zone"`
	Clusters []string  `json:"clusters"` // Clusters is nil for all clusters, including removed ones.
	// Sharing contains the other clusters whose changes are listed, because they have or had a machine of Clusters.
	Sharing []string `json:"sharing,omitempty"`
	// ByHost is true if the report contains only the runs of `os patch`, and is written with a row for each host and package.
	ByHost bool `json:"by_host,omitempty"`

	Verified bool               `json:"verified"`
	Problem  string             `json:"problem,omitempty"` // Problem says why the log isn't verified.
	Entries  uint64             `json:"entries"`
	Head     auditlog.AuditHead `json:"head"`            // Head is the end of the intact part of the chain.
	Begins   time.Time          `json:"begins,omitzero"` // Begins is the time of the log's first entry.
	Gaps     []Gap              `json:"gaps,omitempty"`

	Count       int            `json:"count"`
	Results     map[string]int `json:"results"`      // Results counts the changes by the state of their runs.
	ByCluster   map[string]int `json:"by_cluster"`   // ByCluster counts the changes of each cluster that has any.
	BrokenGlass int            `json:"broken_glass"` // BrokenGlass counts the changes that started with --break-glass.
	Routine     int            `json:"routine"`      // Routine counts the successful automatic backup runs that aren't listed.
	FromRecords int            `json:"from_records"` // FromRecords counts the changes with details from outside the hash chain.
	Incomplete  int            `json:"incomplete"`   // Incomplete counts the changes of which something is not recorded.
}

// Gap is a period whose entries were lost, because the store was replaced by an older or an empty one.
type Gap struct {
	From time.Time `json:"from,omitzero"` // From is zero if the store was empty.
	To   time.Time `json:"to"`
}

// Find returns an auditor's report of the runs that changed something in the query's period. It reads and verifies the whole audit log.
// A broken hash chain is no error: the header reports it.
func (s Source) Find(ctx context.Context, q Query) (Report, error) {
	idx := newIndex(s.Config, q)
	header := Header{
		Since: q.Since, Until: q.Until, Zone: q.Zone, ByHost: q.ByHost,
		Results: map[string]int{}, ByCluster: map[string]int{},
	}
	if err := s.verify(ctx, idx, &header); err != nil {
		return Report{}, err
	}
	idx.finish()

	header.Begins = idx.begins
	header.Gaps = idx.gaps
	// A cluster may have been renamed since the query was made, which was at the audit entry q.Seen.
	for _, name := range q.Clusters {
		header.Clusters = append(header.Clusters, idx.presentName(name, q.Seen))
	}
	// Sharing contains the other clusters that have or had a machine of the requested ones.
	for _, name := range q.Sharing {
		header.Sharing = append(header.Sharing, idx.presentName(name, q.Seen))
	}

	filter := rowFilter{query: q, clusters: header.Clusters, sharing: header.Sharing}
	err := s.Store.View(ctx, func(tx store.Tx) (err error) {
		filter.others, err = otherNamesOf(tx, s.Config, header.Clusters)
		return err
	})
	if err != nil {
		return Report{}, err
	}

	// The rows are read twice: now for the header's numbers, and again when the caller lists them.
	err = s.eachRow(ctx, idx, func(row Row) error {
		if row, isSelected := filter.apply(row); isSelected {
			header.count(row, q.All)
		}
		return nil
	})
	if err != nil {
		return Report{}, err
	}

	rows := func(fn func(Row) error) error {
		return s.eachRow(ctx, idx, func(row Row) error {
			row, isSelected := filter.apply(row)
			// Successful automatic backups are listed only with --all.
			isHidden := row.routine && !q.All
			if !isSelected || isHidden {
				return nil
			}
			return fn(row.cleaned(s.Clean))
		})
	}
	return Report{Header: header, Rows: rows}, nil
}

// rowFilter selects the changes that a query asks for.
type rowFilter struct {
	query Query
	// clusters and sharing are the query's Clusters and Sharing, under their present names.
	clusters, sharing []string
	others            otherNames
}

// apply reports whether a change belongs in the report, and returns its row. A change on another cluster belongs there if it may have
// reached a machine that the requested clusters list too. Its row may then be narrowed to those shared machines.
func (f rowFilter) apply(row Row) (_ Row, isSelected bool) {
	mayHaveInstalled := len(row.Installed) > 0 || row.HostsUnknown
	// A report by host lists only the runs that installed packages.
	if f.query.ByHost && !mayHaveInstalled {
		return row, false
	}
	if slices.Contains(f.sharing, row.Cluster) {
		return f.others.narrow(row)
	}

	asksForAllClusters := f.query.Clusters == nil
	return row, asksForAllClusters || slices.Contains(f.clusters, row.Cluster)
}

// verify checks the audit log's hash chain while it fills the index, and writes the result into the header. It also checks the head
// file beside the store, which reveals a log whose end was cut off.
func (s Source) verify(ctx context.Context, idx *index, header *Header) error {
	chain, err := auditlog.Walk(ctx, s.Store, idx.add)
	if err != nil {
		return err
	}

	headErr := HeadFile(s.Config).Check(ctx, s.Store)
	// ErrHead means that the log doesn't match the head file, which the header reports like a broken chain.
	couldNotCheckHead := headErr != nil && !errors.Is(headErr, auditlog.ErrHead)
	if couldNotCheckHead && chain.Broken == nil {
		return headErr
	}

	problem := cmp.Or(chain.Broken, headErr)
	header.Verified = problem == nil
	header.Entries = chain.Entries
	header.Head = chain.Head
	if problem != nil {
		header.Problem = s.Clean(problem.Error())
	}

	return nil
}

// HeadFile returns the file in which an installation keeps the head of its audit log.
func HeadFile(cfg *config.Config) auditlog.HeadFile {
	return auditlog.HeadFile{Path: store.HeadPath(cfg.Store.Path), Store: cfg.Store.Path, Shared: cfg.Store.Engine == "etcd"}
}

// count adds a change to the header's numbers. listsRoutine is true if the report lists the successful automatic backups too.
func (h *Header) count(r Row, listsRoutine bool) {
	if r.routine && !listsRoutine {
		h.Routine++
		return
	}

	h.Count++
	h.Results[string(r.Result)]++
	h.ByCluster[r.Cluster]++
	if r.BrokeGlass {
		h.BrokenGlass++
	}
	if r.FromRecord {
		h.FromRecords++
	}

	lacksHosts := h.ByHost && r.HostsUnknown
	if len(r.NotRecorded) > 0 || lacksHosts {
		h.Incomplete++
	}
}

// rowsAtOnce is how many rows one transaction reads. Each row may touch pages anywhere in the store.
const rowsAtOnce = 100

// eachRow calls fn with the row of every run that idx found in the audit log, and that changed something. It reads the rows in batches,
// and calls fn outside its transactions, so fn may be slow.
func (s Source) eachRow(ctx context.Context, idx *index, fn func(Row) error) error {
	remaining := idx.links
	for len(remaining) > 0 {
		var rows []Row
		err := s.Store.View(ctx, func(tx store.Tx) (err error) {
			defer store.ReleasePages(tx)
			rows, remaining, err = idx.readBatch(tx, remaining)
			return err
		})
		if err != nil {
			return err
		}

		for _, row := range rows {
			if err := fn(row); err != nil {
				return err
			}
		}
	}

	return nil
}

// readBatch builds the report's rows for the next rowsAtOnce runs. Each link points to one audit entry of a run, and the links are
// sorted by run. It leaves out the runs that turn out to be no change, such as reads, and returns the links that it didn't read.
func (idx *index) readBatch(tx store.Tx, links []link) (rows []Row, remaining []link, err error) {
	remaining = links
	for n := 0; n < rowsAtOnce && len(remaining) > 0; n++ {
		var linksOfRun []link
		linksOfRun, remaining = cutChange(remaining)
		row, isChange, err := idx.row(tx, linksOfRun)
		if err != nil {
			return nil, nil, err
		}
		if isChange {
			rows = append(rows, row)
		}
	}
	return rows, remaining, nil
}
