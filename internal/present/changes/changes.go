// Package changes answers an auditor's question: what was changed in a period, by whom, with whose approval, and how it ended. It
// computes the answer from the audit log, so it reaches further back than the records of runs. A change is a run that has started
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
	// Rows calls fn with each change in the order of their starts, until fn returns an error. It reads them as it goes, so a report
	// of any length needs little memory.
	Rows func(fn func(Row) error) error
}

// Header is what a reader has to know before the rows.
type Header struct {
	Since    time.Time `json:"since,omitzero"` // Since is zero if the period begins with the audit log.
	Until    time.Time `json:"until"`          // Until is the first moment after the period.
	Zone     string    `json:"zone"`
	Clusters []string  `json:"clusters"` // Clusters is nil for all clusters, also those that were removed.
	// Sharing has the other clusters whose changes are listed, because they have or had a machine of Clusters.
	Sharing []string `json:"sharing,omitempty"`
	// ByHost is true if the report has only the runs of `os patch`, and is written with a row for each host and package.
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
	Routine     int            `json:"routine"`      // Routine counts the routine backup runs that aren't listed.
	FromRecords int            `json:"from_records"` // FromRecords counts the changes with details from outside the hash chain.
	Incomplete  int            `json:"incomplete"`   // Incomplete counts the changes of which something is not recorded.
}

// Gap is a time whose entries were lost, because the store was replaced by an older or an empty one.
type Gap struct {
	From time.Time `json:"from,omitzero"` // From is zero if the store was empty.
	To   time.Time `json:"to"`
}

// Find reads and verifies the whole audit log, and returns the report. A broken chain is no error: the header has it.
func (s Source) Find(ctx context.Context, q Query) (Report, error) {
	found := newIndex(s.Config, q)
	header := Header{Since: q.Since, Until: q.Until, Zone: q.Zone, ByHost: q.ByHost, Results: map[string]int{},
		ByCluster: map[string]int{}}
	if err := s.verify(ctx, found, &header); err != nil {
		return Report{}, err
	}

	found.finish()
	header.Begins = found.begins
	header.Gaps = found.gaps
	for _, name := range q.Clusters {
		header.Clusters = append(header.Clusters, found.presentName(name, q.Seen))
	}

	for _, name := range q.Sharing {
		header.Sharing = append(header.Sharing, found.presentName(name, q.Seen))
	}

	var others otherNames
	if err := s.Store.View(ctx, func(tx store.Tx) (err error) {
		others, err = otherNamesOf(tx, s.Config, header.Clusters)
		return err
	}); err != nil {
		return Report{}, err
	}

	asked := func(r Row) (Row, bool) {
		if q.ByHost && len(r.Installed) == 0 && !r.HostsUnknown {
			return r, false
		}
		if slices.Contains(header.Sharing, r.Cluster) {
			return others.narrow(r)
		}
		return r, q.Clusters == nil || slices.Contains(header.Clusters, r.Cluster)
	}

	err := s.eachRow(ctx, found, func(r Row) error {
		if r, isAsked := asked(r); isAsked {
			header.count(r, q.All)
		}
		return nil
	})

	return Report{Header: header, Rows: func(fn func(Row) error) error {
		return s.eachRow(ctx, found, func(r Row) error {
			r, isAsked := asked(r)
			if !isAsked || (r.routine && !q.All) {
				return nil
			}
			return fn(r.cleaned(s.Clean))
		})
	}}, err
}

// verify checks the chain while it fills the index. The head beside the store reveals a log whose end was cut off.
func (s Source) verify(ctx context.Context, x *index, h *Header) error {
	chain, err := auditlog.Walk(ctx, s.Store, x.add)
	if err != nil {
		return err
	}

	headErr := HeadFile(s.Config).Check(ctx, s.Store)
	// ErrHead means that the log doesn't match the head file, which the header reports like a broken chain.
	if headErr != nil && chain.Broken == nil && !errors.Is(headErr, auditlog.ErrHead) {
		return headErr
	}

	problem := cmp.Or(chain.Broken, headErr)
	h.Verified = problem == nil
	h.Entries = chain.Entries
	h.Head = chain.Head
	if problem != nil {
		h.Problem = s.Clean(problem.Error())
	}

	return nil
}

// HeadFile returns the file in which an installation keeps the head of its audit log.
func HeadFile(cfg *config.Config) auditlog.HeadFile {
	return auditlog.HeadFile{Path: store.HeadPath(cfg.Store.Path), Store: cfg.Store.Path, Shared: cfg.Store.Engine == "etcd"}
}

// count adds a change to the header's numbers. all is true if routine backups are listed.
func (h *Header) count(r Row, all bool) {
	if r.routine && !all {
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
	if len(r.NotRecorded) > 0 || h.ByHost && r.HostsUnknown {
		h.Incomplete++
	}
}

// rowsAtOnce is how many rows one transaction reads. Each may touch pages anywhere in the store.
const rowsAtOnce = 100

// eachRow calls fn with every change of the index. It calls fn outside its transactions, so fn may be slow.
func (s Source) eachRow(ctx context.Context, x *index, fn func(Row) error) error {
	for rest := x.links; len(rest) > 0; {
		var rows []Row
		err := s.Store.View(ctx, func(tx store.Tx) error {
			defer store.ReleasePages(tx)

			for n := 0; n < rowsAtOnce && len(rest) > 0; n++ {
				var own []link
				own, rest = cutChange(rest)
				r, isChange, err := x.row(tx, own)
				if err != nil {
					return err
				}
				if isChange {
					rows = append(rows, r)
				}
			}

			return nil
		})

		for i := 0; i < len(rows) && err == nil; i++ {
			err = fn(rows[i])
		}
		if err != nil {
			return err
		}
	}

	return nil
}
