package model

import (
	"maps"
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/turn"
)

// History is what the store knows of an operation on a cluster.
type History struct {
	Sizes []int64       `json:"sizes,omitempty"` // of the last verified exports, newest first, at most 7, in bytes
	Last  time.Duration `json:"last,omitempty"`  // how long the last successful run took, if an early version recorded it; 0 if none
	// Took has how long it took to do each thing, by Scope; nil if nothing is on record.
	Took    map[string]time.Duration `json:"took,omitempty"`
	OldCode []OldCode                `json:"interrupted,omitempty"` // what patches have left with the old code
	// These are set for an operation that asks for archives. Backup is the
	// newest good backup of the whole cluster, or nil. Archives has the newest
	// archives that were not removed, exports that have failed since Backup, and those that the request names. Older
	// counts the others.
	Backup   *backups.Archive  `json:"backup,omitempty"`
	Archives []backups.Archive `json:"archives,omitempty"`
	Older    int               `json:"older,omitempty"`
	// Earlier has the archives that a new one is compared with, newest first,
	// also those that were removed. It is set for an operation that asks for it.
	Earlier []backups.Archive `json:"earlier,omitempty"`
	// Files has the last verified files that hooks or the procedure have made for the same
	// command, newest first. It is set if the plan makes one.
	Files []backups.Archive `json:"files,omitempty"`
	// Foreign has other clusters' archives at a path that the request names. It comes with
	// Earlier, and is no part of a record: not everyone may see those clusters.
	Foreign []backups.Archive `json:"-"`
	// Elsewhere has the SHA-256 of other clusters' archives. It comes with Earlier.
	Elsewhere []string `json:"elsewhere,omitempty"`
	// Machines has the records of the nodes that have open items, by the name that Cluster.StepNode gives a node.
	// It is read anew for each plan, and is no part of a run's record.
	Machines map[string]machine.Record `json:"-"`
	// Open has the same items as screens show them. It is read for each plan, and again for the verdict.
	Open []machine.ShownItem `json:"-"`
	// Services has what alsbot knows of each plain host's services. It is read together with Open.
	Services map[string]machine.ServiceReading `json:"-"`
	// Changelogs has what the changelogs of the updates name, and Clocks since when each node's fixes have been waiting. Both are
	// read for an operation that sets Operation.Changelogs, before its plan and again before its verdict.
	Changelogs map[changelog.Span]changelog.Fixes `json:"-"`
	Clocks     map[string][]machine.Fix           `json:"-"`
	// Attempted has the package versions that the runs before a retry were to install.
	Attempted []Software `json:"attempted,omitempty"`
	// Rolls is what earlier rolls mean for the request.
	Rolls turn.Left `json:"rolls,omitzero"`
}

// CopyLocation is a location for copies: a directory on the alsbot host, or s3://bucket/prefix.
type CopyLocation struct {
	Dir  string `json:"dir"`
	Free int64  `json:"free,omitempty"` // bytes; -1 if not known
	// Point is where the filesystem of Dir is mounted; "" if that is /, or if there is no Dir.
	Point string `json:"point,omitempty"`
	// Silent is true if its disk didn't answer. Nothing else is known then.
	Silent bool `json:"silent,omitempty"`
	// Undecided is true if it gets no copies until the config chooses whether to encrypt them.
	Undecided bool `json:"undecided,omitempty"`
	// Parts has the sizes, in bytes, of unfinished copies, by the names of the
	// whole files.
	Parts map[string]int64 `json:"parts,omitempty"`
}

// OldCode has the roles that a run of kato patch has changed and not restarted, because of
// --no-restart or because something ended the run too early.
type OldCode struct {
	Run   string    `json:"run"`
	Since time.Time `json:"since"` // by the clock of the node, if that is known
	Roles RolePairs `json:"roles"`
	Away  RolePairs `json:"away,omitempty"` // others that kato's status doesn't have; they may come back as they were
	Core  string    `json:"core,omitempty"` // The name is the one in kato's history.
	// What names the operation and its patches; "" if an earlier version recorded it.
	What string `json:"what,omitempty"`
	// Pending is true if the run's plan promised the restart.
	Pending bool `json:"owed,omitempty"`
	// Unsure is true if nobody has seen which of the nodes the patches reached.
	Unsure bool `json:"unsure,omitempty"`
	// Processes has, by node, the processes that ran the old code, as NAME=PID.
	Processes map[string][]string `json:"processes,omitempty"`
}

// WithProcesses returns the record with further processes of a node.
func (o OldCode) WithProcesses(node string, processes []string) OldCode {
	if len(processes) == 0 {
		return o
	}
	all := map[string][]string{}
	maps.Copy(all, o.Processes)
	all[node] = slices.Concat(all[node], processes)
	o.Processes = all
	return o
}

// HidesCommandOf reports whether the run of an open item belongs to a cluster that this cluster's viewers may not see.
func (h History) HidesCommandOf(run string) bool {
	return slices.ContainsFunc(h.Open, func(shown machine.ShownItem) bool { return shown.Run == run && shown.Command == "" })
}
