package offsite

import (
	"encoding/json"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// Flaw is a reason why a record can't be used.
type Flaw int

// These are the flaws that a record can have.
const (
	Damaged  Flaw = iota // The record is no JSON, or a field has a value that alsbot never writes.
	TooLarge             // The record has more than MaxRecord bytes.
	Newer                // The record has a later Version.
	Astray               // The record names another file than the one that it is named after.
)

// RecordError is the error for a record that can't be used.
type RecordError struct {
	Flaw  Flaw
	Field string // Field names the wrong field of a damaged record. It is "" if the record is no JSON or has a wrong version.
}

func (e *RecordError) Error() string {
	switch {
	case e.Flaw == TooLarge:
		return "it is larger than " + prose.Size(MaxRecord)
	case e.Flaw == Newer:
		return "it is from a newer version of alsbot"
	case e.Flaw == Astray:
		return "it points outside its location, or to another file"
	case e.Field != "":
		return fmt.Sprintf("it is damaged: its %s can't be right", e.Field)
	}

	return "it is damaged"
}

var (
	idForm           = regexp.MustCompile(`^[a-z0-9]{1,32}$`)
	installationForm = regexp.MustCompile(`^[a-zA-Z0-9-]{1,64}$`)
	nameForm         = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._:-]{0,252}$`)
	serverForm       = regexp.MustCompile(`^(\d+(\.\d+)?/[\w.-]{1,100})?$`)
)

// IsInstallation reports whether a text has the form of an installation's name.
func IsInstallation(text string) bool { return installationForm.MatchString(text) }

// clockSlack is how far the clock of the writer may have been ahead.
const clockSlack = time.Hour

// IsPast reports whether a time is plausible for a file. A file with a time in the future would count as the newest forever.
func IsPast(t time.Time) bool { return t.Unix() > 0 && time.Until(t) < clockSlack }

// parse decodes and checks the JSON record that describes the stored file with a name. Whoever can write to the directory or bucket can
// forge a record, so no field is trusted. Every error is a *RecordError.
func parse(raw []byte, name string) (Record, error) {
	if len(raw) > MaxRecord {
		return Record{}, &RecordError{Flaw: TooLarge}
	}

	// Read the version first, because the other fields of a newer record may have other types.
	var head struct{ Version int }
	if err := json.Unmarshal(raw, &head); err == nil && head.Version > Version {
		return Record{}, &RecordError{Flaw: Newer}
	}

	var record Record
	if err := json.Unmarshal(raw, &record); err != nil || record.Version != Version {
		return Record{}, &RecordError{Flaw: Damaged}
	}
	if record.File != name {
		return Record{}, &RecordError{Flaw: Astray}
	}

	for _, check := range record.checks() {
		if !check.isValid {
			return Record{}, &RecordError{Flaw: Damaged, Field: check.field}
		}
	}
	return record, nil
}

// fieldCheck is the result of checking one field of a record.
type fieldCheck struct {
	field   string // field is how messages name the field.
	isValid bool
}

// checks returns the results of checking all fields of a record, in the order in which a wrong field is reported.
func (r Record) checks() []fieldCheck {
	hasExactlyOneKind := (r.Backup == nil) != (r.Snapshot == nil)
	checks := []fieldCheck{
		{"size", r.Size > 0},
		{"sha256", model.SHA256Pattern.MatchString(r.SHA256)},
		{"installation", IsInstallation(r.Name) && allMatch(r.Formerly, IsInstallation)},
		{"kind", hasExactlyOneKind},
	}

	if r.Snapshot != nil {
		checks = append(checks,
			fieldCheck{"time", IsPast(r.Snapshot.Time)},
			fieldCheck{"sha256", model.SHA256Pattern.MatchString(r.Snapshot.SHA256)})
	}
	if r.Backup != nil {
		checks = append(checks, r.backupChecks()...)
	}
	return checks
}

// backupChecks checks whether each field of r.Backup, which must not be nil, has a value that alsbot could have written. The record was
// read from beside a copy, and may be forged or damaged.
func (r Record) backupChecks() []fieldCheck {
	b := r.Backup
	isRunValid := b.Run == "" || idForm.MatchString(b.Run)
	isUnloadableValid := b.Unloadable.IsZero() || IsPast(b.Unloadable)

	// An unencrypted file is the backup itself, so the two have the same size and SHA-256.
	isEncrypted := IsEncrypted(r.File)
	sizeMatchesFile := isEncrypted || b.Size == r.Size
	sumMatchesFile := isEncrypted || b.SHA256 == r.SHA256

	isExport := b.Operation == "export cluster" || b.Operation == "export node"
	isValidSource := b.Source != nil && b.Operation == archives.TakeSources && IsPart(*b.Source)

	return []fieldCheck{
		{"id", idForm.MatchString(b.ID) && b.ID != model.Latest && isRunValid},
		{"cluster", isText(b.Cluster)},
		{"host", b.Host == "" || b.Host == model.Core || nameForm.MatchString(b.Host)},
		{"time", IsPast(b.Time) && IsPast(b.Verified) && isUnloadableValid},
		{"size", b.Size > 0 && b.Unpacked >= 0 && sizeMatchesFile},
		{"sha256", model.SHA256Pattern.MatchString(b.SHA256) && sumMatchesFile},
		{"verdict", b.Verdict == backups.Verified || b.Verdict == backups.Suspect || b.Verdict == backups.Failed},
		{"path", IsPath(b.Path)},
		{"operation", allMatch([]string{b.Operation, b.Contents, b.Step, b.Files, b.Kato}, isText)},
		{"operation", isExport || b.Step != "" || b.Source != nil},
		{"source", b.Source == nil || isValidSource},
		{"core", allMatch(b.Core, isText) && allMatch(b.Services, isText)},
	}
}

// IsPart reports whether an untrusted record describes the contents of a backup in a way that alsbot could have written. A part is what
// one backup file contains: a database, a database server's accounts, some paths, or a Compose stack.
func IsPart(part source.Part) bool {
	if part.Stack != "" && !source.IsContainerName(part.Stack) {
		return false
	}
	if !isLayout(part.Layout) {
		return false
	}

	// Only databases have servers.
	if part.Kind.HasServers() {
		return isDatabasePart(part)
	}
	return isFilesPart(part)
}

// isFilesPart reports whether the description of a backup's contents is valid for a backup of paths, or of a Docker Compose stack.
func isFilesPart(part source.Part) bool {
	if part.Snapshot != nil && !isSnapshot(*part.Snapshot) {
		return false
	}

	isPlainPaths := part.Kind == source.Paths && part.Stack == ""
	isStack := part.Kind == source.Compose && part.Stack != ""
	if !isPlainPaths && !isStack {
		return false
	}

	hasValidPaths := len(part.Paths) > 0 && allMatch(part.Paths, IsPath)
	hasDatabaseFields := part.Server != "" || part.Database != "" || part.Accounts
	return hasValidPaths && !hasDatabaseFields
}

// isDatabasePart reports whether the description of a backup's contents is valid for the dump of one database, or of a server's accounts.
func isDatabasePart(part source.Part) bool {
	if part.Snapshot != nil || len(part.Paths) > 0 {
		return false
	}

	const maxNameLength = 256
	isNameValid := len(part.Database) <= maxNameLength && !strings.ContainsRune(part.Database, 0)
	isServerValid := serverForm.MatchString(part.Server) || source.IsContainerName(part.Container())
	isAccountsOrDatabase := part.Accounts == (part.Database == "")
	return isServerValid && isNameValid && isAccountsOrDatabase
}

// isSnapshot reports whether the description of a restic snapshot is valid.
func isSnapshot(snapshot source.Snapshot) bool {
	// These are the shares of the data that a test restore can read.
	portions := []string{"", "1/1", "1/4", "2/4", "3/4", "4/4"}
	hasValidPortions := slices.Contains(portions, string(snapshot.Read)) && slices.Contains(portions, string(snapshot.Flaw))
	hasValidIDs := model.SHA256Pattern.MatchString(snapshot.ID) && model.SHA256Pattern.MatchString(snapshot.RepositoryID)
	return hasValidIDs && hasValidPortions && isText(snapshot.Repository) && snapshot.Bytes >= 0
}

// isLayout reports whether an untrusted record's list of the folders, volumes and containers in a backup is valid. A restore passes
// those paths and names to a host. Messages quote the paths, so those may contain any character.
func isLayout(layout source.Layout) bool {
	var names []string
	for _, place := range layout.Places {
		isCleanPath := path.IsAbs(place.Path) && path.Clean(place.Path) == place.Path
		if !isCleanPath || place.Path == "/" {
			return false
		}
		if place.Lost != nil && !idForm.MatchString(place.Lost.Backup) {
			return false
		}

		names = append(names, place.Container, place.Service)
		if volume := place.Volume; volume != nil {
			names = append(names, volume.Name, volume.Stack, volume.Key)
		}
	}

	for _, server := range layout.Project.Servers {
		if server.IsArchived && !path.IsAbs(server.Directory) {
			return false
		}
		names = append(names, server.Container, server.Service)
	}

	return allMatch(names, func(name string) bool { return name == "" || source.IsContainerName(name) })
}

// IsPath reports whether a text is a clean, absolute path that a message can show.
func IsPath(text string) bool { return path.IsAbs(text) && path.Clean(text) == text && isText(text) }

// isText reports whether a text is one line that a message can show.
func isText(text string) bool {
	const maxLength = 4096
	isUnsafe := func(r rune) bool { return !unicode.IsPrint(r) || r == '`' }
	return len(text) <= maxLength && !strings.ContainsFunc(text, isUnsafe)
}

// allMatch reports whether isValid accepts each of the texts.
func allMatch(texts []string, isValid func(string) bool) bool {
	for _, text := range texts {
		if !isValid(text) {
			return false
		}
	}
	return true
}
