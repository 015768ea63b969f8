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

// A backup has places: first the node that made it, then those of its copies. Each is good, bad or,
// since a time, unreachable.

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
	// Host is the alsbot host that made it, if several share the records: others may
	// not have it.
	Host string `json:"host,omitempty"`
	// Point is where the filesystem of its directory was mounted; "" if that was /. Early
	// versions recorded only, as Mounted, that it was the directory itself.
	Point   string `json:"point,omitempty"`
	Mounted bool   `json:"mounted,omitempty"`
	// Seen is what the last reading found: Sound, Missing, Altered or Damaged; ""
	// if there was none.
	Seen   string    `json:"seen,omitempty"`
	SeenAt time.Time `json:"seen_at,omitzero"`
	// Away is since when its place is unreachable. Nobody knows then whether the
	// copy is there.
	Away time.Time `json:"away,omitzero"`

	Original bool `json:"-"` // Original is true for the archive itself on its node: see Archive.Places.
}

// with returns the copy updated with what a reading found of it.
func (c Copy) with(found Copy) Copy {
	switch {
	// The file is there but wasn't read, so the result of the last full reading stays.
	case found.Seen == Present:
		c.Away = time.Time{}
	case found.Seen != "":
		c.Seen = found.Seen
		c.SeenAt = found.SeenAt
		c.Away = time.Time{}
	// The reading couldn't reach the copy. Away keeps the time of the first such reading.
	case c.Away.IsZero():
		c.Away = found.Away
	}

	return c
}

// Unmounted returns the recorded mount point of the copy's filesystem if that is no longer mounted, and otherwise "". point is the
// present mount point of the copy's directory.
func (c Copy) Unmounted(point string) string {
	was := Mount{Point: c.Point}
	// Early versions recorded no mount point, only that the copy's directory was one.
	if c.Mounted {
		was.Point = c.Dir()
	}
	if (Mount{Point: point}).Above(was) {
		return was.Point
	}
	return ""
}

// Good reports whether the copy is unchanged, as far as alsbot knows.
func (c Copy) Good() bool { return c.Seen != Missing && c.Seen != Altered && c.Seen != Damaged }

// Dir returns the directory of a copy, or its bucket and prefix.
func (c Copy) Dir() string { return c.Place[:max(0, strings.LastIndexByte(c.Place, '/'))] }

// Better orders copies, the one to read first.
func Better(x, y Copy) int { return cmp.Compare(x.rank(), y.rank()) }

// rank orders copies. Good copies come first, then reachable before unreachable, and then by distance: on the alsbot host,
// encrypted on that host, elsewhere.
func (c Copy) rank() (n int) {
	for i, worse := range []bool{c.Encrypted, !strings.HasPrefix(c.Place, "/"), !c.Away.IsZero(), !c.Good()} {
		if worse {
			n += 1 << i
		}
	}
	return n
}

// Places returns where the archive is, or was: first its node. The only place of a snapshot is its repository, because its receipts
// have no data.
func (a Archive) Places() []Copy {
	if s := a.snapshot(); s != nil {
		return []Copy{placeOf(s)}
	}

	// The archive is no longer on its node, so only its copies are left.
	if a.Gone != "" {
		return a.Copies
	}

	node := Copy{Place: a.Place(), Seen: a.Seen, SeenAt: a.SeenAt, Away: a.Away, Original: true}
	if node.Seen == "" { // The export has read the archive to its end.
		node.Seen = Sound
		node.SeenAt = a.At
	}

	return append([]Copy{node}, a.Copies...)
}

func (a Archive) snapshot() *source.Snapshot { return source.SnapshotOf(a.Source) }

// IsInUnreachableRepository reports whether restic has the backup's data, and the last attempt to open that repository has failed.
func (a Archive) IsInUnreachableRepository() bool {
	s := a.snapshot()
	return s != nil && s.State == source.Unreachable
}

func placeOf(s *source.Snapshot) Copy {
	place := Copy{Place: source.RepositoryScheme + s.Repository, Seen: Present, SeenAt: s.Since}
	switch s.State {
	case source.Unreachable:
		place.Away = s.Since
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

// Spoiled reports whether the last reading found something wrong on the node.
func (a Archive) Spoiled() bool { return !Copy{Seen: a.Seen}.Good() }

// Good reports whether the archive was verified, hasn't failed its last rehearsal, and, as far as alsbot knows,
// is still unchanged in one place at least.
func (a Archive) Good() bool {
	return a.Verdict == Verified && !a.FailedRehearsal() && slices.ContainsFunc(a.Places(), Copy.Good)
}

// GoodCopies returns the copies that can take the archive's place, the best first.
func (a Archive) GoodCopies() []Copy {
	good := slices.DeleteFunc(slices.Clone(a.Copies), func(c Copy) bool { return !c.Good() })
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

// Unseen says, as a clause, that alsbot can reach the archive nowhere now; "" if it can.
func (a Archive) Unseen() string {
	var away []string
	for _, p := range a.Places() {
		switch {
		case !p.Good():
		// Away is set only while a place is unreachable.
		case p.Away.IsZero():
			return ""
		default:
			away = append(away, p.Place)
		}
	}

	if away == nil {
		return ""
	}
	return strings.Join(away, ", ") + " can't be reached"
}

// ButUnseen returns a clause that begins with ", but" if the archive is unreachable or only in a node's memory, and otherwise "".
func (a Archive) ButUnseen() string {
	switch why := a.Unseen(); {
	case why != "":
		return ", but alsbot can't see it now: " + why
	case a.Mount != nil && a.Mount.InMemory() && a.snapshot() == nil && len(a.GoodCopies()) == 0:
		return ", but it is in the memory of " + kato.NodeName(a.Node) + ", and gone after a reboot"
	}
	return ""
}

// Assurance says how far it is proven that a backup can be used.
type Assurance string

// Proofs, the weakest first.
const (
	ProofListed   Assurance = "listed"   // The archive is only on record.
	ProofRead     Assurance = "read"     // The archive was read to its end.
	ProofRestored Assurance = "restored" // A rehearsal has restored the archive.
)

// Proof returns how far an archive is proven, and when it was last.
func (a Archive) Proof() (Assurance, time.Time) {
	if !a.Restored.IsZero() && !a.FailedRehearsal() {
		return ProofRestored, a.Restored
	}
	proof, last := ProofListed, time.Time{}
	for _, one := range a.Places() {
		if one.Seen == Sound && one.Away.IsZero() && one.SeenAt.After(last) {
			proof, last = ProofRead, one.SeenAt
		}
	}
	return proof, last
}

// UnmarshalJSON also reads an archive of an earlier version, which had at most
// one copy: an unencrypted file on the alsbot host.
func (a *Archive) UnmarshalJSON(b []byte) error {
	type plain Archive
	old := struct {
		*plain
		Fetched string `json:"fetched"`
	}{plain: (*plain)(a)}
	if err := json.Unmarshal(b, &old); err != nil {
		return fmt.Errorf("reading an archive: %w", err)
	}

	if old.Fetched != "" {
		a.Copies = append(a.Copies, Copy{Place: old.Fetched, Size: a.Size, SHA256: a.SHA256})
	}
	return nil
}
