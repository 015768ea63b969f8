package als

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

// A backup has places: first the node that made it, then those of its copies. Each is good, bad or,
// since a time, unreachable.

// onItsNode is the word for the place where the export left an archive.
const onItsNode = "node"

// Copy is a copy of an archive that is not on the node that made it.
type Copy struct {
	// Place is a path on the alsbot host, or an object as s3://bucket/key.
	Place string `json:"place"`
	// Size, in bytes, and SHA256 are those of the copy as it is stored. They
	// differ from the archive's if it is encrypted.
	Size      int64     `json:"size"`
	SHA256    string    `json:"sha256"`
	Encrypted bool      `json:"encrypted,omitempty"`
	File      bool      `json:"file,omitempty"` // of a file that is no archive
	At        time.Time `json:"at,omitzero"`    // when it was made
	Read      bool      `json:"read,omitempty"` // the archive was read to its end before: programs of earlier releases expect it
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

	node bool // it is the archive itself, on its node: see Archive.places
}

// with returns the copy updated with what a reading found of it.
func (c Copy) with(found Copy) Copy {
	switch {
	case found.Seen == Present:
		c.Away = time.Time{}
	case found.Seen != "":
		c.Seen, c.SeenAt, c.Away = found.Seen, found.SeenAt, time.Time{}
	case c.Away.IsZero():
		c.Away = found.Away
	}
	return c
}

// Unmounted returns where the filesystem was mounted that the copy is on, if it no longer is;
// else "". point is where that of the copy's directory is mounted now.
func (c Copy) Unmounted(point string) string {
	was := Mount{Point: c.Point}
	if c.Mounted {
		was.Point = c.dir()
	}
	if (Mount{Point: point}).above(was) {
		return was.Point
	}
	return ""
}

// Good reports whether the copy is unchanged, as far as alsbot knows.
func (c Copy) Good() bool { return c.Seen != Missing && c.Seen != Altered && c.Seen != Damaged }

// dir returns the directory of a copy, or its bucket and prefix.
func (c Copy) dir() string { return c.Place[:max(0, strings.LastIndexByte(c.Place, '/'))] }

// rank orders copies: the good ones first, of these the ones that can be reached, and of these the
// nearest: on the alsbot host, there and encrypted, elsewhere.
func (c Copy) rank() (n int) {
	for i, worse := range []bool{c.Encrypted, !strings.HasPrefix(c.Place, "/"), !c.Away.IsZero(), !c.Good()} {
		if worse {
			n += 1 << i
		}
	}
	return n
}

// places returns where the archive is, or was: first its node.
func (a Archive) places() []Copy {
	if a.Gone != "" {
		return a.Copies
	}
	node := Copy{Place: a.place(), Seen: a.Seen, SeenAt: a.SeenAt, Away: a.Away, node: true}
	if node.Seen == "" { // the export read it to its end
		node.Seen, node.SeenAt = Sound, a.At
	}
	return append([]Copy{node}, a.Copies...)
}

// OnNode reports whether the archive is still on its node unchanged, as far as
// alsbot knows.
func (a Archive) OnNode() bool { return a.Gone == "" && !a.spoiled() }

// spoiled reports whether the last reading found something wrong on the node.
func (a Archive) spoiled() bool { return !Copy{Seen: a.Seen}.Good() }

// Good reports whether the archive was verified and, as far as alsbot knows,
// is still unchanged in one place at least.
func (a Archive) Good() bool {
	return a.Verdict == verdictVerified && slices.ContainsFunc(a.places(), Copy.Good)
}

// GoodCopies returns the copies that can take the archive's place, the best first.
func (a Archive) GoodCopies() []Copy {
	good := slices.DeleteFunc(slices.Clone(a.Copies), func(c Copy) bool { return !c.Good() })
	slices.SortStableFunc(good, func(x, y Copy) int { return cmp.Compare(x.rank(), y.rank()) })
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
	for _, p := range a.places() {
		switch {
		case !p.Good():
		case p.Away.IsZero():
			return ""
		default:
			away = append(away, p.Place)
		}
	}
	if away == nil {
		return ""
	}
	return list(away) + " can't be reached"
}

// butUnseen ends a sentence that speaks of an archive.
func (a Archive) butUnseen() string {
	switch why := a.Unseen(); {
	case why != "":
		return ", but alsbot can't see it now: " + why
	case a.Mount != nil && a.Mount.inMemory() && len(a.GoodCopies()) == 0:
		return ", but it is in the memory of " + nodeWords(a.Node) + ", and gone after a reboot"
	}
	return ""
}

// place is a directory that holds copies, and the word by which people know it:
// host, s3, and host-2 for the second one.
type place struct{ word, dir string }

// copyPlaces returns the places of copies: first those of the config, in its order,
// then those that are only on record.
func copyPlaces(c Cluster) []place {
	var all []place
	count := map[string]int{}
	add := func(dir string) {
		if slices.ContainsFunc(all, func(p place) bool { return p.dir == dir }) {
			return
		}
		word := "host"
		if strings.HasPrefix(dir, "s3://") {
			word = "s3"
		}
		if count[word]++; count[word] > 1 {
			word = fmt.Sprintf("%s-%d", word, count[word])
		}
		all = append(all, place{word, dir})
	}
	for _, to := range c.CopyTo {
		add(strings.TrimSuffix(to.Dir, "/"))
	}
	for _, a := range c.History.Archives {
		for _, one := range a.Copies {
			add(one.dir())
		}
	}
	return all
}

// placeOf returns the word for the place of a copy.
func placeOf(c Cluster, one Copy) string {
	if one.node {
		return onItsNode
	}
	for _, p := range copyPlaces(c) {
		if p.dir == one.dir() {
			return p.word
		}
	}
	return one.Place
}

// placesOf returns the words for all places that an archive is, or was, at.
func placesOf(c Cluster, a Archive) (words []string) {
	for _, one := range a.places() {
		words = append(words, placeOf(c, one))
	}
	return words
}

// copyToRead decides which copy of an archive to read: that at a place, or the best one if place is "":
// the archive on its node, as nil, if it is good there, else the first good copy. If none is good, what is
// left is read once more.
func copyToRead(c Cluster, a Archive, place string) (*Copy, error) {
	if _, err := archiveOnNode(c, a.Run); place == onItsNode || place == "" && (len(a.Copies) == 0 || err == nil && a.OnNode()) {
		return nil, err
	}
	if place == "" {
		best := slices.MinFunc(a.Copies, func(x, y Copy) int { return cmp.Compare(x.rank(), y.rank()) })
		return &best, nil
	}
	for i, one := range a.Copies {
		if placeOf(c, one) == place {
			return &a.Copies[i], nil
		}
	}
	return nil, refuse(Advise("It is at: %s.", orNone(placesOf(c, a))), "backup %s has no copy at %q", a.Run, place)
}

// Proof says how far it is proven that a backup can be used.
type Proof string

// Proofs, the weakest first.
const (
	ProofListed   Proof = "listed"   // it is only on record
	ProofRead     Proof = "read"     // it was read to its end
	ProofRestored Proof = "restored" // a rehearsal has restored it
)

// proof returns how far an archive is proven, and when it was last.
func (a Archive) proof() (Proof, time.Time) {
	if !a.Restored.IsZero() {
		return ProofRestored, a.Restored
	}
	proof, last := ProofListed, time.Time{}
	for _, one := range a.places() {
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
