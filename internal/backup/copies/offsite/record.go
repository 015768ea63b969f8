package offsite

import (
	"crypto/sha256"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"filippo.io/age"

	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/store/installation"
)

// Version is the format of the records. It rises only if an earlier alsbot would misread one. New fields need no new version.
const Version = 1

// MaxRecord is the most bytes that a record may have.
const MaxRecord = 256 << 10

// Record describes one file of a location. docs/reference/recovery.md has its format.
type Record struct {
	Version int    `json:"version"`
	File    string `json:"file"`
	// Size and SHA256 are those of the file as it is stored.
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
	// Keys has a fingerprint of each recipient of an encrypted file.
	Keys []string `json:"keys,omitempty"`
	installation.Identity

	// Exactly one of these says what the file is.
	Backup   *Backup   `json:"backup,omitempty"`
	Snapshot *Snapshot `json:"snapshot,omitempty"`
}

// Backup has those facts of a backups.Archive that a restore needs.
type Backup struct {
	ID      string `json:"id"`
	Cluster string `json:"cluster"`
	Host    string `json:"host"`
	// Series is only for people. alsbot derives it from the other fields.
	Series string `json:"series"`
	// Time is when the backup began, and Verified when it ended.
	Time     time.Time `json:"time"`
	Verified time.Time `json:"verified"`
	Size     int64     `json:"size"`
	SHA256   string    `json:"sha256"`
	Verdict  string    `json:"verdict"`
	// Unloadable is when the backup has failed its last rehearsal.
	Unloadable time.Time `json:"unloadable,omitzero"`

	Run       string       `json:"run,omitempty"`
	Operation string       `json:"operation"`
	Contents  string       `json:"contents,omitempty"`
	Scheduled bool         `json:"scheduled,omitempty"`
	Unsorted  bool         `json:"unsorted,omitempty"`
	Path      string       `json:"path"`
	Step      string       `json:"step,omitempty"`
	Source    *source.Part `json:"source,omitempty"`
	Files     string       `json:"files,omitempty"`
	Unpacked  int64        `json:"unpacked,omitempty"`
	Rows      *int64       `json:"rows,omitempty"`
	Gaps      source.Notes `json:"gaps,omitempty"`

	// Only the exports of ALS have these fields.
	Core     []string `json:"core,omitempty"`
	Kato     string   `json:"kato,omitempty"`
	Services []string `json:"services,omitzero"`
}

// Snapshot describes a snapshot of alsbot's store.
type Snapshot struct {
	Time     time.Time `json:"time"`
	Size     int64     `json:"size"`
	SHA256   string    `json:"sha256"`
	Clusters []string  `json:"clusters"`
	// Empty is true if the store had no runs.
	Empty bool `json:"empty,omitempty"`
}

// Describe returns the record of a backup's copy. recipients are those to which copies are encrypted.
func Describe(a backups.Archive, c backups.Copy, by installation.Identity, recipients []string) Record {
	b := &Backup{ID: a.Run, Cluster: a.Cluster, Host: a.Node, Series: a.Series(), Time: a.Taken().UTC(), Verified: a.At.UTC(),
		Size: a.Size, SHA256: a.SHA256, Verdict: a.Verdict, Run: a.Of, Operation: a.Operation, Contents: a.Contents,
		Scheduled: a.Scheduled, Path: a.Path, Source: a.Source, Files: a.Files, Unpacked: a.Unpacked, Gaps: a.Notes.Gaps(),
		Rows: a.Rows, Unsorted: a.Unsorted}
	if a.FailedRehearsal() {
		b.Unloadable = a.NotRestored.UTC()
	}
	if a.Source == nil {
		b.Step = a.File
	}

	if a.File == "" {
		b.Core = a.Core
		b.Kato = a.Version
		b.Services = a.Services
	}

	r := Record{Version: Version, File: path.Base(c.Place), Size: c.Size, SHA256: c.SHA256, Identity: by, Backup: b}
	if c.Encrypted {
		r.Keys = Fingerprints(recipients)
	}
	return r
}

// Archive returns the backup that a record describes, without its places.
func (b Backup) Archive() backups.Archive {
	a := backups.Archive{Run: b.ID, Cluster: b.Cluster, Node: b.Host, Begun: b.Time, At: b.Verified, Size: b.Size, SHA256: b.SHA256,
		Verdict: b.Verdict, NotRestored: b.Unloadable, Of: b.Run, Operation: b.Operation, Contents: b.Contents, Scheduled: b.Scheduled,
		Path: b.Path, File: b.Step, Source: b.Source, Files: b.Files, Unpacked: b.Unpacked, Notes: b.Gaps.Gaps(),
		Core: b.Core, Version: b.Kato, Services: b.Services, Unsorted: b.Unsorted, Rows: b.Rows}
	if b.Source != nil {
		a.File, a.Notes = b.Source.Name(), a.Notes.WithLosses(b.Source.Layout)
	}
	return a
}

// Copy returns the file that a record describes in a location.
func (r Record) Copy(in Location) backups.Copy {
	return backups.Copy{Place: in.PlaceOf(r.File), Size: r.Size, SHA256: r.SHA256, Encrypted: IsEncrypted(r.File)}
}

// IsEncrypted reports whether a file's name is that of an encrypted one.
func IsEncrypted(name string) bool { return strings.HasSuffix(name, backups.SealedSuffix) }

// Fingerprints returns marks by which age's recipients can be recognized. Nobody can encrypt to a mark.
func Fingerprints(recipients []string) (marks []string) {
	for _, one := range recipients {
		marks = append(marks, fmt.Sprintf("%.8x", sha256.Sum256([]byte(strings.TrimSpace(one)))))
	}
	return marks
}

// Opener returns a function that reports whether one of some identities may open a record's file. It doesn't read that file.
func Opener(identities string) func(Record) bool {
	var recipients []string
	ids, _ := age.ParseIdentities(strings.NewReader(identities)) // The config has checked them, unless there are none.
	for _, id := range ids {
		switch id := id.(type) {
		case *age.X25519Identity:
			recipients = append(recipients, id.Recipient().String())
		case *age.HybridIdentity:
			recipients = append(recipients, id.Recipient().String())
		}
	}

	own := Fingerprints(recipients)
	return func(r Record) bool {
		fits := len(r.Keys) == 0 || slices.ContainsFunc(own, func(mark string) bool { return slices.Contains(r.Keys, mark) })
		return !IsEncrypted(r.File) || (len(own) > 0 && fits)
	}
}
