// Package backups says what a backup is: its record, the places where it is, whether it is good there, and which backups retention
// keeps. It does no I/O. The commands are in internal/backup, the stored records in package runs, and the files in package copies.
package backups

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/model/source"
)

// Archive describes the archive that an export made, and what alsbot knows of
// it. Its ID is that of the run. Operations receive archives in History, and
// report what they learned in Verdict.Archives.
type Archive struct {
	Run string `json:"run"`
	// Operation is `export cluster` or `export node`.
	Operation string `json:"operation"`
	Cluster   string `json:"cluster"`
	// Former is the cluster's name when the archive was made, if the cluster was renamed since.
	Former string `json:"former,omitempty"`
	// Core identifies the cluster's core when the archive was made: see model.Cluster.Core.
	Core []string `json:"core,omitempty"`
	// Contents lists the flags that chose the contents, and is "" for everything. For a File, it contains the command's arguments.
	// It is BeforeRestore for the export that a restore made.
	Contents string `json:"contents,omitempty"`
	// Path is the path on the node, or "" if there is no archive.
	Path string `json:"path"`
	// Node is a host's name, an ALS node's address, or the word for the core. Early versions left it empty.
	Node   string `json:"node"`
	Size   int64  `json:"size"`   // Size is in bytes.
	SHA256 string `json:"sha256"` // SHA256 is in hex.
	// Verdict is verified, suspect or failed. See also AcceptedBy.
	Verdict string `json:"verdict"`
	// Begun is when the export began, which is the age of the data.
	Begun time.Time `json:"begun,omitzero"`
	// At is when the archive was verified.
	At time.Time `json:"at"`

	// OnlySmall is true if the archive's size was the sole reason to call it suspect. AcceptedBy names the approver
	// who accepted that size. The archive is verified then, and earlier sizes no longer say what is usual.
	OnlySmall  bool   `json:"only_small,omitempty"`
	AcceptedBy string `json:"accepted_by,omitempty"`

	// Scheduled is true if a schedule requested the export. Early versions
	// didn't record that.
	Scheduled bool `json:"scheduled,omitempty"`
	// By is who requested the export; "" if that isn't on record. Replaced is true once that
	// person exported to the same FILE again: the archive then has a name that alsbot chose.
	By       string `json:"by,omitempty"`
	Replaced bool   `json:"replaced,omitempty"`

	// File names the step of a hook or a procedure that made the file, if the file is no export. Of is then the ID of the run.
	File string `json:"file,omitempty"`
	Of   string `json:"of,omitempty"`
	// Source is set for the file of one of backup.sources. File is then the part's name, and Files counts its tables, accounts
	// or files. Unpacked is how many bytes the data took on its host.
	Source   *source.Part `json:"source,omitempty"`
	Unpacked int64        `json:"unpacked,omitempty"`
	// Selective is true if the run backed up only what --of named. Such a run says nothing about the host's other data.
	Selective bool `json:"selective,omitempty"`
	// Notes says what the file of a source lacks, and what else people should know before they restore it.
	Notes source.Notes `json:"notes,omitempty"`
	// AcceptedGaps lists the gaps that somebody accepted for the series, whether or not this backup has them.
	AcceptedGaps source.AcceptedGaps `json:"accepted_gaps,omitempty"`
	// Overruns contains the time that each pause or lock that didn't fit would have needed. The key is a container, or "tables".
	Overruns map[string]time.Duration `json:"overruns,omitempty"`
	// Rows counts the rows of a database, up to source.MaxCounted in each table. It is nil if they weren't counted.
	Rows *int64 `json:"rows,omitempty"`
	// Trouble says, as a clause, why a backup couldn't even be tried. Fix says in whole sentences what to do about that.
	Trouble string `json:"trouble,omitempty"`
	Fix     string `json:"fix,omitempty"`
	// Leftover is the path at which a failed step may have left an unfinished file.
	Leftover string `json:"leftover,omitempty"`

	// Later exports are compared with these fields. Members lists the first two components of the paths in the archive. It is nil if
	// they are unknown or too many.
	Version string   `json:"version,omitempty"` // Version is kato's version.
	Mount   *Mount   `json:"mount,omitempty"`   // Mount is the filesystem of the archive's directory.
	Members []string `json:"members,omitempty"`
	// Files is the number of files in the archive, as text. It is "" if that isn't on record, and may be "unknown".
	Files string `json:"files,omitempty"`
	// Lacks names the members that the archive doesn't contain although the last archive of an earlier version of kato did.
	Lacks []string `json:"lacks,omitempty"`
	// Services lists the services whose data the archive contains; nil if that isn't on record.
	Services []string `json:"services"`

	// Seen is what the last reading after the export found: Sound, Missing, Altered or Damaged; "" if there was no such reading.
	Seen   string    `json:"seen,omitempty"`
	SeenAt time.Time `json:"seen_at,omitzero"`
	// Restored is when a rehearsal last restored the archive; zero if none did.
	Restored    time.Time     `json:"restored,omitzero"`
	RestoreTook time.Duration `json:"restore_took,omitempty"`
	// NotRestored is when a rehearsal on a plain host last failed to load the file.
	NotRestored time.Time `json:"not_restored,omitzero"`
	// Copies are the other places where the archive is.
	Copies []Copy `json:"copies,omitempty"`
	// Held is true if retention must keep the archive because a run needs it: an open run names it, it is the source of the last
	// import, or it is the last backup from before that import. Only runs store this field.
	Held bool `json:"held,omitempty"`
	// Named is true for a copy of an archive that a person named, although alsbot named the copy itself. Named isn't stored.
	Named bool `json:"-"`
	// IsOfFormerCore is true if the cluster's name now leads to another core than the one that made the archive. It isn't stored.
	IsOfFormerCore bool `json:"-"`
	// Away is when a check couldn't find out whether the archive is on its node. Away isn't stored.
	Away time.Time `json:"-"`
	// AdoptedFrom is the location or the directory in which `alsbot recover` found the archive, and AdoptedAt is when.
	// Nobody knows who wrote such an archive.
	AdoptedFrom string    `json:"adopted_from,omitempty"`
	AdoptedAt   time.Time `json:"adopted_at,omitzero"`
	// Unsorted is true if nobody knows the series of an adopted archive, so that no other one can take its place.
	Unsorted bool `json:"unsorted,omitempty"`
	// Gone says why the archive is no longer on its node, if alsbot knows why.
	Gone   string    `json:"gone,omitempty"`
	GoneAt time.Time `json:"gone_at,omitzero"`
}

// Results of reading an archive.
const (
	Sound   = "sound"   // The archive is unchanged.
	Present = "present" // A file of the recorded size is there again, and wasn't read.
	Missing = "missing" // There is no file at the path.
	Altered = "altered" // A different file is at the path.
	Damaged = "damaged" // The archive can't be read to its end.
)

// Verdicts on an export.
const (
	Verified = "verified"
	Suspect  = "suspect"
	Failed   = "failed"
)

// Incomplete is the word for a verified backup with a gap. It is no verdict, because retention, copies and `latest` treat such a backup
// like any verified one.
const Incomplete = "incomplete"

// IsIncomplete reports whether the backup is verified, but has a gap that nobody accepted.
func (a Archive) IsIncomplete() bool { return a.Verdict == Verified && len(a.Notes.Gaps()) > 0 }

// With returns the backup's record with an update applied, such as the result of a check or of a test restore. Only the fields that are
// set in the update count. A copy in the update is a new copy if it has a SHA-256, and otherwise the result of checking a known copy.
func (a Archive) With(update Archive) Archive {
	if update.Seen != "" {
		a.Seen, a.SeenAt = update.Seen, update.SeenAt
	}
	if update.Restored.After(a.Restored) {
		a.Restored, a.RestoreTook = update.Restored, update.RestoreTook
	}
	if update.NotRestored.After(a.NotRestored) {
		a.NotRestored = update.NotRestored
	}

	if update.Path != "" { // The archive was moved.
		a.Path = update.Path
		// The person who made the archive exported to the same file again, and so no longer claims the old archive.
		if a.By != "" && a.By == update.By {
			a.Replaced = true
		}
	}

	// These updates apply only to a backup whose data is in a restic repository.
	if a.snapshot() != nil {
		if snapshot := update.snapshot(); snapshot != nil {
			part := *a.Source
			part.Snapshot = snapshot
			a.Source = &part
		}
		if update.Verdict == Verified { // A check of the repository cleared a suspect snapshot.
			a.Verdict = Verified
		}
	}

	a.Copies = updatedCopies(a.Copies, update.Copies)
	if update.Gone != "" && a.Gone == "" {
		a.Gone, a.GoneAt = update.Gone, update.GoneAt
	}
	return a
}

// updatedCopies returns a new list of an archive's copies with some updates applied. An update with a SHA-256 is a new copy, which
// replaces any copy at the same path. Any other update is a reading: it says what a check found of a known copy, such as damage.
func updatedCopies(known, updates []Copy) []Copy {
	copies := slices.Clone(known)
	for _, update := range updates {
		i := slices.IndexFunc(copies, func(old Copy) bool { return old.Place == update.Place })
		isKnown := i >= 0
		isReading := update.SHA256 == ""
		switch {
		case isReading && isKnown:
			copies[i] = copies[i].with(update)
		case isReading: // The copy was removed while it was being read.
		case isKnown:
			copies = append(slices.Delete(copies, i, i+1), update)
		default:
			copies = append(copies, update)
		}
	}
	return copies
}

// ReadingTrouble says, as a clause, what a check since a time found wrong with the archive on its node or in its restic repository.
// It returns "" if the checks found nothing wrong.
func (a Archive) ReadingTrouble(since time.Time) string {
	snapshot := a.snapshot()
	hasVanished := snapshot != nil && snapshot.State == source.Vanished
	if hasVanished && !snapshot.Since.Before(since) {
		return "backup " + a.Run + " is missing in " + snapshot.Repository
	}

	isBadOnNode := a.Gone == "" && a.Spoiled()
	if isBadOnNode && !a.SeenAt.Before(since) {
		return "backup " + a.Run + " is " + a.Seen + " on " + kato.NodeName(a.Node)
	}
	return ""
}

// BeforeRestore is the Contents of the export that a restore makes before it wipes the cluster.
const BeforeRestore = "before-restore"

// IsBeforeRestore reports whether a restore exported the archive, so that people can roll that restore back.
func (a Archive) IsBeforeRestore() bool { return a.File == "" && a.Contents == BeforeRestore }

// Whole reports whether the archive counts as a backup of the whole cluster. An `export node` doesn't, and neither does an export of
// chosen contents. An export that excludes something does. The export before a restore doesn't: it contains the state that people were
// getting rid of, so it must never be `latest`, or count as the night's backup.
func (a Archive) Whole() bool {
	// File is set for a file that a hook or a procedure made, which is no export.
	isClusterExport := a.File == "" && a.Operation == "export cluster"
	if !isClusterExport || a.IsBeforeRestore() {
		return false
	}

	choosesContents := func(flag string) bool { return !strings.HasPrefix(flag, "--exclude-") }
	return !slices.ContainsFunc(strings.Fields(a.Contents), choosesContents)
}

// HasEverything reports whether the archive is an export of the whole cluster that excludes nothing.
func (a Archive) HasEverything() bool {
	if a.IsBeforeRestore() {
		return true
	}
	return a.Whole() && a.Contents == ""
}

// LeftOut names what the export excluded, in words that follow the backup's age, such as ", without redis". It is "" for nothing.
func (a Archive) LeftOut() string {
	var excluded []string
	for _, flag := range strings.Fields(a.Contents) {
		if name, ok := strings.CutPrefix(flag, "--exclude-"); ok {
			excluded = append(excluded, name)
		}
	}
	if excluded == nil {
		return ""
	}
	return ", without " + strings.Join(excluded, ", ")
}

// Word returns one word for the archive's state. That is what the last check found if it was bad, such as "missing". Otherwise it is
// "unreachable" for a restic snapshot that is out of reach, "unloadable" after a failed test restore, "incomplete", or else the verdict.
func (a Archive) Word() string {
	snapshot := a.snapshot()
	switch {
	case snapshot != nil && !snapshotAsCopy(snapshot).Good():
		return snapshotAsCopy(snapshot).Seen
	case a.Verdict == Verified && a.IsInUnreachableRepository():
		return string(source.Unreachable)
	case snapshot == nil && a.Spoiled():
		return a.Seen
	case a.Verdict == Verified && a.FailedRehearsal():
		return "unloadable"
	}
	return a.VerdictWord()
}

// Quality returns the adjective for a backup that is Good, as in "the last good one".
func (a Archive) Quality() string {
	if a.IsIncomplete() {
		return "usable"
	}
	return "good"
}

// VerdictWord returns the verdict as people read it, which distinguishes an incomplete backup from a verified one.
func (a Archive) VerdictWord() string {
	if a.IsIncomplete() {
		return Incomplete
	}
	return a.Verdict
}

// FailedRehearsal reports whether the file didn't load in its last rehearsal.
func (a Archive) FailedRehearsal() bool { return a.NotRestored.After(a.Restored) }

// OfFormerCore says, as a clause, that a cluster's last verified backup is this archive, which another core made.
func (a Archive) OfFormerCore() string {
	return fmt.Sprintf("its last verified backup is of another core, from %s: "+
		"`import cluster %s` restores it, and `export cluster` takes a new one", a.Taken().UTC().Format("2006-01-02 15:04 MST"), a.Run)
}

// Taken returns the time of the archive's data. For archives of early versions, only the time of their verification is on record.
func (a Archive) Taken() time.Time {
	if a.Begun.IsZero() {
		return a.At
	}
	return a.Begun
}

// Series names the group of backups that contain the same data at different times, such as the dumps of one database on one host.
// Retention removes an archive only in favor of a later one of its series.
func (a Archive) Series() string {
	// Source is set for a database or folder of backup.sources, and File then names it.
	if a.Source != nil {
		return a.File + " on " + a.Node
	}
	// Otherwise File names the step of a hook or a procedure that made the file. It is empty for an export of ALS.
	if a.File != "" {
		return strings.TrimSpace(a.File+" of "+a.Operation+" "+a.Contents) + " on " + kato.NodeName(a.Node)
	}
	if a.IsBeforeRestore() {
		return "export before a restore"
	}

	name := a.Operation
	if name == "export node" {
		name += " of " + kato.NodeName(a.Node)
	}
	return strings.TrimSpace(name + " " + a.Contents)
}

// Origin tells people where a backup comes from. For an export of ALS, it names the run, and the contents or node if they were chosen.
// For another file, such as a database dump, it names the backup's own ID, what it contains, and its node.
func (a Archive) Origin() string {
	if a.File != "" {
		return "backup " + a.Run + ", " + a.File + " on " + kato.NodeName(a.Node)
	}
	if a.Operation == "export cluster" && a.Contents == "" {
		return "run " + a.Run
	}
	return "run " + a.Run + ", " + a.Series()
}

// Place returns the archive's path and node, for people.
func (a Archive) Place() string { return a.Path + " on " + kato.NodeName(a.Node) }

var ownName = regexp.MustCompile(
	`^(?:helion-export|alsbot-backup|alsbot-snapshot)-.+-[0-9]{8}T[0-9]{6}Z` +
		`(-before-[a-z0-9]+)?((-[a-z0-9]{10})?\.suspect)?\.[A-Za-z0-9]{1,16}$`)

// OwnName reports whether a file name has the form that alsbot gives to archives.
func OwnName(base string) bool { return ownName.MatchString(base) }

// SealedSuffix is the end of an encrypted copy's name.
const SealedSuffix = ".age"

// OwnCopy reports whether a file name has the form that alsbot gives to copies of archives.
func OwnCopy(base string) bool { return OwnName(strings.TrimSuffix(base, SealedSuffix)) }

// namedByAlsbot reports whether the archive has the name that alsbot gives to this cluster's exports.
func (a Archive) namedByAlsbot() bool {
	// If the cluster was renamed after the export, the file has the cluster's former name.
	cluster := cmp.Or(a.Former, a.Cluster)
	name := path.Base(a.Path)
	return OwnCopy(name) && strings.HasPrefix(name, "helion-export-"+cluster+"-")
}

// Older orders archives, the oldest first.
func Older(a, b Archive) int {
	return cmp.Or(a.Taken().Compare(b.Taken()), strings.Compare(a.Run, b.Run))
}
