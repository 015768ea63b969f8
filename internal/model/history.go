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
	// Took contains how long the work took last time, by Plan.Scope; nil if nothing is on record.
	Took    map[string]time.Duration `json:"took,omitempty"`
	OldCode []OldCode                `json:"interrupted,omitempty"` // the roles that still run old code after patches
	// The next three fields are set for an operation that sets Operation.Archives. Backup is the newest good backup of the whole
	// cluster, or nil. Archives contains the newest archives that were not removed, the exports that failed since Backup, and the
	// archives that the request names. Older counts the other archives.
	Backup   *backups.Archive  `json:"backup,omitempty"`
	Archives []backups.Archive `json:"archives,omitempty"`
	Older    int               `json:"older,omitempty"`
	// Earlier contains the archives that a new archive is compared with, newest first, including removed ones.
	// It is set for an operation that sets Operation.Earlier.
	Earlier []backups.Archive `json:"earlier,omitempty"`
	// Files contains the last verified files that hooks or the procedure made for the same command, newest first.
	// It is set if the plan makes such a file.
	Files []backups.Archive `json:"files,omitempty"`
	// Foreign contains other clusters' archives at a path that the request names. It is set together with Earlier.
	// It isn't stored, because not everyone may see those clusters.
	Foreign []backups.Archive `json:"-"`
	// Elsewhere contains the SHA-256 of other clusters' archives. It is set together with Earlier.
	Elsewhere []string `json:"elsewhere,omitempty"`
	// Machines contains the records of the nodes that have open items, by the name that Cluster.StepNode gives a node.
	// It is read again for each plan, and isn't stored with the run.
	Machines map[string]machine.Record `json:"-"`
	// Open contains the same open items, as screens show them. It is read for each plan, and again for the verdict.
	Open []machine.ShownItem `json:"-"`
	// Services contains what alsbot knows of each plain host's services. It is read together with Open.
	Services map[string]machine.ServiceReading `json:"-"`
	// Changelogs contains the fixes that the changelogs of the updates name. Clocks says since when each node's fixes have been
	// waiting. Both are read for an operation that sets Operation.Changelogs, before its plan and again before its verdict.
	Changelogs map[changelog.Span]changelog.Fixes `json:"-"`
	Clocks     map[string][]machine.Fix           `json:"-"`
	// Attempted contains the package versions that the runs before a retry were to install.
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
	// Silent is true if the location's disk didn't answer. Nothing else is known then.
	Silent bool `json:"silent,omitempty"`
	// Undecided is true if the location gets no copies until the config chooses whether to encrypt them.
	Undecided bool `json:"undecided,omitempty"`
	// Parts contains the sizes of unfinished copies in bytes, by the names of the finished files.
	Parts map[string]int64 `json:"parts,omitempty"`
}

// OldCode contains the roles that a run of kato patch changed and didn't restart, because of --no-restart or because something ended
// the run too early.
type OldCode struct {
	Run   string    `json:"run"`
	Since time.Time `json:"since"` // by the clock of the node, if that is known
	Roles RolePairs `json:"roles"`
	Away  RolePairs `json:"away,omitempty"` // further roles that kato's status doesn't list; they may come back as they were
	Core  string    `json:"core,omitempty"` // the core, as kato's history names it
	// What names the operation and its patches; "" if an earlier version recorded it.
	What string `json:"what,omitempty"`
	// Pending is true if the run's plan promised the restart.
	Pending bool `json:"owed,omitempty"`
	// Unsure is true if it is unknown which of the nodes the patches reached.
	Unsure bool `json:"unsure,omitempty"`
	// Processes contains, by node, the processes that ran the old code, as NAME=PID.
	Processes map[string][]string `json:"processes,omitempty"`
}

// WithProcesses returns a copy of the record with further processes of a node that still run the code from before a patch.
// Each process is NAME=PID. It doesn't change the original's map.
func (o OldCode) WithProcesses(node string, processes []string) OldCode {
	if len(processes) == 0 {
		return o
	}

	byNode := map[string][]string{}
	maps.Copy(byNode, o.Processes)
	byNode[node] = slices.Concat(byNode[node], processes)
	o.Processes = byNode
	return o
}

// HidesCommandOf reports whether this cluster's viewers may not see the command of a run that left work open on a shared machine.
// The run then belongs to a cluster that is hidden from them, and its entry in Open has no Command.
func (h History) HidesCommandOf(run string) bool {
	return slices.ContainsFunc(h.Open, func(shown machine.ShownItem) bool { return shown.Run == run && shown.Command == "" })
}
