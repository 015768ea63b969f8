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

// MaxRecord is the maximum size of a record, in bytes.
const MaxRecord = 256 << 10

// Record describes one file of a location. docs/reference/recovery.md describes its format.
type Record struct {
	Version int    `json:"version"`
	File    string `json:"file"`
	// Size and SHA256 are those of the file as it is stored.
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
	// Keys contains a fingerprint of each recipient of an encrypted file.
	Keys []string `json:"keys,omitempty"`
	installation.Identity

	// Exactly one of these says what the file is.
	Backup   *Backup   `json:"backup,omitempty"`
	Snapshot *Snapshot `json:"snapshot,omitempty"`
}

// Backup contains those facts of a backups.Archive that a restore needs.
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
	// Unloadable is when the backup failed its last rehearsal. It is zero unless the last rehearsal failed.
	Unloadable time.Time `json:"unloadable,omitzero"`

	Run       string       `json:"run,omitempty"`
	Operation string       `json:"operation"`
	Contents  string       `json:"contents,omitempty"`
	Scheduled bool         `json:"scheduled,omitempty"`
	Selective bool         `json:"selective,omitempty"`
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

// Describe returns the record that is stored beside a backup's copy, so that the backup can be recovered without alsbot's own database.
// writer is this installation, and recipients are the public keys to which copies are encrypted.
func Describe(archive backups.Archive, c backups.Copy, writer installation.Identity, recipients []string) Record {
	record := Record{
		Version:  Version,
		File:     path.Base(c.Place),
		Size:     c.Size,
		SHA256:   c.SHA256,
		Identity: writer,
		Backup:   backupOf(archive),
	}
	if c.Encrypted {
		record.Keys = Fingerprints(recipients)
	}
	return record
}

// backupOf returns the facts about a backup that are stored beside its copy, for a later recovery. Backup.Archive is the reverse.
func backupOf(archive backups.Archive) *Backup {
	b := &Backup{
		ID:        archive.Run,
		Cluster:   archive.Cluster,
		Host:      archive.Node,
		Series:    archive.Series(),
		Time:      archive.Taken().UTC(),
		Verified:  archive.At.UTC(),
		Size:      archive.Size,
		SHA256:    archive.SHA256,
		Verdict:   archive.Verdict,
		Run:       archive.Of,
		Operation: archive.Operation,
		Contents:  archive.Contents,
		Scheduled: archive.Scheduled,
		Selective: archive.Selective,
		Unsorted:  archive.Unsorted,
		Path:      archive.Path,
		Source:    archive.Source,
		Files:     archive.Files,
		Unpacked:  archive.Unpacked,
		Rows:      archive.Rows,
		Gaps:      archive.Notes.Gaps(),
	}
	if archive.FailedRehearsal() {
		b.Unloadable = archive.NotRestored.UTC()
	}
	if archive.Source == nil { // File names the step that made the backup. For one of backup.sources, it follows from Source instead.
		b.Step = archive.File
	}

	if archive.File == "" { // The archive is an export of ALS.
		b.Core = archive.Core
		b.Kato = archive.Version
		b.Services = archive.Services
	}
	return b
}

// Archive rebuilds alsbot's record of a backup from the facts that were stored beside a copy. The result lists no copies.
func (b Backup) Archive() backups.Archive {
	archive := backups.Archive{
		Run:         b.ID,
		Cluster:     b.Cluster,
		Node:        b.Host,
		Begun:       b.Time,
		At:          b.Verified,
		Size:        b.Size,
		SHA256:      b.SHA256,
		Verdict:     b.Verdict,
		NotRestored: b.Unloadable,
		Of:          b.Run,
		Operation:   b.Operation,
		Contents:    b.Contents,
		Scheduled:   b.Scheduled,
		Selective:   b.Selective,
		Unsorted:    b.Unsorted,
		Path:        b.Path,
		File:        b.Step,
		Source:      b.Source,
		Files:       b.Files,
		Unpacked:    b.Unpacked,
		Rows:        b.Rows,
		Notes:       b.Gaps.Gaps(),
		Core:        b.Core,
		Version:     b.Kato,
		Services:    b.Services,
	}

	if b.Source != nil {
		archive.File = b.Source.Name()
		// Add notes about the folders that earlier backups contained and this one doesn't.
		archive.Notes = archive.Notes.WithLosses(b.Source.Layout)
	}
	return archive
}

// Copy returns the file that a record describes in a location.
func (r Record) Copy(location Location) backups.Copy {
	return backups.Copy{Place: location.PlaceOf(r.File), Size: r.Size, SHA256: r.SHA256, Encrypted: IsEncrypted(r.File)}
}

// IsEncrypted reports whether a name is that of an encrypted file.
func IsEncrypted(name string) bool { return strings.HasSuffix(name, backups.SealedSuffix) }

// Fingerprints returns a short hash of each of age's recipients. A fingerprint identifies a recipient, but nobody can encrypt to it.
func Fingerprints(recipients []string) (fingerprints []string) {
	for _, recipient := range recipients {
		sum := sha256.Sum256([]byte(strings.TrimSpace(recipient)))
		fingerprints = append(fingerprints, fmt.Sprintf("%.8x", sum))
	}
	return fingerprints
}

// Opener returns a function that reports whether one of the age identities may open a record's file. The function compares only the
// fingerprints, and doesn't read the file. If a record has no fingerprints, any identity may fit.
func Opener(identities string) func(Record) bool {
	available := Fingerprints(recipientsOf(identities))
	return func(r Record) bool {
		if !IsEncrypted(r.File) {
			return true
		}
		if len(r.Keys) == 0 {
			return len(available) > 0
		}
		return slices.ContainsFunc(available, func(fingerprint string) bool { return slices.Contains(r.Keys, fingerprint) })
	}
}

// recipientsOf returns the public keys that belong to the age identities in a text.
func recipientsOf(identities string) (recipients []string) {
	parsed, _ := age.ParseIdentities(strings.NewReader(identities)) // The config checked them, unless there are none.
	for _, identity := range parsed {
		switch identity := identity.(type) {
		case *age.X25519Identity:
			recipients = append(recipients, identity.Recipient().String())
		case *age.HybridIdentity:
			recipients = append(recipients, identity.Recipient().String())
		}
	}
	return recipients
}
