package backups

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/model/source"
)

// The places of a backup are the node that made it, followed by the places of its copies. At each place, the backup is good, bad, or
// unreachable since some time.

// Copy is a copy of an archive that is not on the node that made it.
type Copy struct {
	// Place is a path on the alsbot host, or an object as s3://bucket/key.
	Place string `json:"place"`
	// Size, in bytes, and SHA256 are those of the copy as it is stored. They
	// differ from the archive's if it is encrypted.
	Size      int64     `json:"size"`
	SHA256    string    `json:"sha256"`
	Encrypted bool      `json:"encrypted,omitempty"`
	File      bool      `json:"file,omitempty"` // File is true for the copy of a file that isn't an archive.
	At        time.Time `json:"at,omitzero"`    // At is when the copy was made.
	Read      bool      `json:"read,omitempty"` // Read says that the archive was read to its end.
	// Host is the alsbot host that made the copy. If several alsbot hosts share the records, the others may not have the file.
	Host string `json:"host,omitempty"`
	// Point is where the filesystem of the copy's directory was mounted; "" if that was /. Early versions recorded only Mounted, which
	// says that the directory itself was a mount point.
	Point   string `json:"point,omitempty"`
	Mounted bool   `json:"mounted,omitempty"`
	// Seen is what the last reading found: Sound, Missing, Altered or Damaged; ""
	// if there was none.
	Seen   string    `json:"seen,omitempty"`
	SeenAt time.Time `json:"seen_at,omitzero"`
	// Away is the time since which the copy's location is unreachable, or zero. Nobody knows then whether the copy is there.
	Away time.Time `json:"away,omitzero"`

	Original bool `json:"-"` // Original is true for the archive itself on its node: see Archive.Places.
}

// with returns the copy's record updated with the result of a check: the copy was only listed, was found good or bad, or was out of reach.
func (c Copy) with(reading Copy) Copy {
	switch {
	// The file is there but wasn't read, so the result of the last full reading stays.
	case reading.Seen == Present:
		c.Away = time.Time{}
	case reading.Seen != "":
		c.Seen = reading.Seen
		c.SeenAt = reading.SeenAt
		c.Away = time.Time{}
	// The reading couldn't reach the copy. Away keeps the time of the first such reading.
	case c.Away.IsZero():
		c.Away = reading.Away
	}

	return c
}

// Unmounted returns the recorded mount point of the copy's filesystem if that filesystem is no longer mounted, and otherwise "".
// point is the present mount point of the copy's directory.
func (c Copy) Unmounted(point string) string {
	recorded := Mount{Point: c.Point}
	// Early versions recorded no mount point, only that the copy's directory was one.
	if c.Mounted {
		recorded.Point = c.Dir()
	}

	current := Mount{Point: point}
	if current.Above(recorded) {
		return recorded.Point
	}
	return ""
}

// Good reports whether the copy is unchanged, as far as alsbot knows.
func (c Copy) Good() bool { return c.Seen != Missing && c.Seen != Altered && c.Seen != Damaged }

// Dir returns the directory of a copy, or its bucket and prefix.
func (c Copy) Dir() string { return c.Place[:max(0, strings.LastIndexByte(c.Place, '/'))] }

// Better orders copies, the best copy to read first.
func Better(x, y Copy) int { return cmp.Compare(x.rank(), y.rank()) }

// rank orders copies, and is lowest for the best. Good copies come first, then reachable before unreachable, then those on the alsbot
// host before those in a bucket, and then unencrypted before encrypted. Each drawback outweighs all the lesser ones together.
func (c Copy) rank() (penalty int) {
	if !c.Good() {
		penalty += 8
	}
	if !c.Away.IsZero() {
		penalty += 4
	}
	if !strings.HasPrefix(c.Place, "/") { // The copy is in a bucket.
		penalty += 2
	}
	if c.Encrypted {
		penalty++
	}
	return penalty
}

// Places returns where the archive is, or was: first its node, then its copies. The only place of a restic snapshot is its repository,
// because that backup's own files only record the snapshot, and contain no data.
func (a Archive) Places() []Copy {
	if snapshot := a.snapshot(); snapshot != nil {
		return []Copy{snapshotAsCopy(snapshot)}
	}

	// The archive is no longer on its node, so only its copies are left.
	if a.Gone != "" {
		return a.Copies
	}

	original := Copy{Place: a.Place(), Seen: a.Seen, SeenAt: a.SeenAt, Away: a.Away, Original: true}
	if original.Seen == "" { // Nothing checked the file since the export, which read it to its end.
		original.Seen = Sound
		original.SeenAt = a.At
	}

	return append([]Copy{original}, a.Copies...)
}

// snapshot returns the restic snapshot that contains the backup's data, or nil if the backup's own file contains it.
func (a Archive) snapshot() *source.Snapshot { return source.SnapshotOf(a.Source) }

// IsInUnreachableRepository reports whether the backup's data is in a restic repository, and the last attempt to open that failed.
func (a Archive) IsInUnreachableRepository() bool {
	snapshot := a.snapshot()
	return snapshot != nil && snapshot.State == source.Unreachable
}

// snapshotAsCopy describes a restic snapshot as a Copy, so that its state can be handled like that of a backup's other files.
func snapshotAsCopy(snapshot *source.Snapshot) Copy {
	place := Copy{Place: source.RepositoryScheme + snapshot.Repository, Seen: Present, SeenAt: snapshot.Since}
	switch snapshot.State {
	case source.Unreachable:
		place.Away = snapshot.Since
	case source.Flawed:
		place.Seen = Damaged
	case source.Vanished, source.Elsewhere, source.Released:
		place.Seen = Missing
	case source.InRepository:
	}

	return place
}

// OnNode reports whether the archive is still on its node unchanged, as far as
// alsbot knows.
func (a Archive) OnNode() bool { return a.Gone == "" && !a.Spoiled() }

// Spoiled reports whether the last reading found the archive missing, altered or damaged on its node.
func (a Archive) Spoiled() bool { return !Copy{Seen: a.Seen}.Good() }

// Good reports whether the archive was verified, didn't fail its last rehearsal, and, as far as alsbot knows, is still unchanged in at
// least one place.
func (a Archive) Good() bool {
	return a.Verdict == Verified && !a.FailedRehearsal() && slices.ContainsFunc(a.Places(), Copy.Good)
}

// GoodCopies returns the copies that can take the archive's place, the best first.
func (a Archive) GoodCopies() (good []Copy) {
	for _, c := range a.Copies {
		if c.Good() {
			good = append(good, c)
		}
	}
	slices.SortStableFunc(good, Better)
	return good
}

// Reachable counts the good copies that alsbot can reach, as far as it knows.
func (a Archive) Reachable() (n int) {
	for _, c := range a.GoodCopies() {
		if c.Away.IsZero() {
			n++
		}
	}
	return n
}

// Unseen returns a clause such as "PATH can't be reached" if all intact files of a backup, the original and its copies, are unreachable.
// It returns "" if one of them can be reached, and also if none is intact.
func (a Archive) Unseen() string {
	var unreachable []string
	for _, place := range a.Places() {
		if !place.Good() {
			continue
		}
		// Away is set only while a place is unreachable.
		if place.Away.IsZero() {
			return ""
		}
		unreachable = append(unreachable, place.Place)
	}

	if len(unreachable) == 0 {
		return ""
	}
	return strings.Join(unreachable, ", ") + " can't be reached"
}

// ButUnseen returns the caveat that follows a sentence about a backup if the backup is unreachable, or only in a node's memory.
// The caveat begins with ", but". Otherwise the result is "".
func (a Archive) ButUnseen() string {
	if why := a.Unseen(); why != "" {
		return ", but alsbot can't see it now: " + why
	}

	isInMemory := a.Mount != nil && a.Mount.InMemory()
	existsElsewhere := a.snapshot() != nil || len(a.GoodCopies()) > 0
	if isInMemory && !existsElsewhere {
		return ", but it is in the memory of " + kato.NodeName(a.Node) + ", and gone after a reboot"
	}
	return ""
}

// Assurance says how far it is proven that a backup can be used.
type Assurance string

// These are the degrees of Assurance, the weakest first.
const (
	ProofListed   Assurance = "listed"   // The archive is only on record.
	ProofRead     Assurance = "read"     // The archive was read to its end.
	ProofRestored Assurance = "restored" // A rehearsal restored the archive.
)

// Assurance returns the best proof that the archive can be used, and its time: a test restore, or else the last full read of one of its
// files. Without either, the archive is only on record (ProofListed), and the time is zero.
func (a Archive) Assurance() (Assurance, time.Time) {
	if !a.Restored.IsZero() && !a.FailedRehearsal() {
		return ProofRestored, a.Restored
	}

	var lastRead time.Time
	for _, place := range a.Places() {
		isReadAndReachable := place.Seen == Sound && place.Away.IsZero()
		if isReadAndReachable && place.SeenAt.After(lastRead) {
			lastRead = place.SeenAt
		}
	}
	if lastRead.IsZero() {
		return ProofListed, time.Time{}
	}
	return ProofRead, lastRead
}

// UnmarshalJSON also reads an archive of an earlier version, which had at most
// one copy: an unencrypted file on the alsbot host.
func (a *Archive) UnmarshalJSON(data []byte) error {
	type plain Archive // This type lacks the method, so that decoding doesn't call UnmarshalJSON again.
	stored := struct {
		*plain
		Fetched string `json:"fetched"`
	}{plain: (*plain)(a)}
	if err := json.Unmarshal(data, &stored); err != nil {
		return fmt.Errorf("reading an archive: %w", err)
	}

	if stored.Fetched != "" {
		a.Copies = append(a.Copies, Copy{Place: stored.Fetched, Size: a.Size, SHA256: a.SHA256})
	}
	return nil
}
