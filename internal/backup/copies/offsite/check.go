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

// The flaws.
const (
	Damaged  Flaw = iota // The record is no JSON, or a field has a value that alsbot never writes.
	TooLarge             // The record has more than MaxRecord bytes.
	Newer                // The record has a later Version.
	Astray               // The record names another file than the one that it is named after.
)

// RecordError is the error for a record that can't be used.
type RecordError struct {
	Flaw  Flaw
	Field string // Field names the wrong field of a damaged record, if it is JSON.
}

func (b *RecordError) Error() string {
	switch {
	case b.Flaw == TooLarge:
		return "it is larger than " + prose.Size(MaxRecord)
	case b.Flaw == Newer:
		return "it is from a newer version of alsbot"
	case b.Flaw == Astray:
		return "it points outside its location, or to another file"
	case b.Field != "":
		return fmt.Sprintf("it is damaged: its %s can't be right", b.Field)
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

// IsPast reports whether a time can be that of a file. A later one would count as the newest for ever.
func IsPast(t time.Time) bool { return t.Unix() > 0 && time.Until(t) < clockSlack }

// parse reads the record of the file with a name.
func parse(raw []byte, name string) (r Record, err error) {
	var head struct{ Version int }
	switch {
	case len(raw) > MaxRecord:
		return r, &RecordError{Flaw: TooLarge}
	case json.Unmarshal(raw, &head) == nil && head.Version > Version:
		return r, &RecordError{Flaw: Newer}
	case json.Unmarshal(raw, &r) != nil || r.Version != Version:
		return Record{}, &RecordError{Flaw: Damaged}
	case r.File != name:
		return Record{}, &RecordError{Flaw: Astray}
	}

	for _, f := range r.fields() {
		if !f.isRight {
			return Record{}, &RecordError{Flaw: Damaged, Field: f.name}
		}
	}

	return r, nil
}

type field struct {
	name    string
	isRight bool
}

func (r Record) fields() []field {
	fields := []field{
		{"size", r.Size > 0},
		{"sha256", model.SHA256Pattern.MatchString(r.SHA256)},
		{"installation", all(append(slices.Clip(r.Formerly), r.Name), IsInstallation)},
		{"kind", (r.Backup == nil) != (r.Snapshot == nil)},
	}
	if s := r.Snapshot; s != nil {
		fields = append(fields, field{"time", IsPast(s.Time)}, field{"sha256", model.SHA256Pattern.MatchString(s.SHA256)})
	}

	b := r.Backup
	if b == nil {
		return fields
	}

	isExport := b.Operation == "export cluster" || b.Operation == "export node"
	isPlain := !IsEncrypted(r.File)
	return append(fields,
		field{"id", idForm.MatchString(b.ID) && b.ID != model.Latest && (b.Run == "" || idForm.MatchString(b.Run))},
		field{"cluster", isText(b.Cluster)},
		field{"host", b.Host == "" || b.Host == model.Core || nameForm.MatchString(b.Host)},
		field{"time", IsPast(b.Time) && IsPast(b.Verified) && (b.Unloadable.IsZero() || IsPast(b.Unloadable))},
		field{"size", b.Size > 0 && b.Unpacked >= 0 && (!isPlain || b.Size == r.Size)},
		field{"sha256", model.SHA256Pattern.MatchString(b.SHA256) && (!isPlain || b.SHA256 == r.SHA256)},
		field{"verdict", b.Verdict == backups.Verified || b.Verdict == backups.Suspect || b.Verdict == backups.Failed},
		field{"path", IsPath(b.Path)},
		field{"operation", all([]string{b.Operation, b.Contents, b.Step, b.Files, b.Kato}, isText)},
		field{"operation", isExport || b.Step != "" || b.Source != nil},
		field{"source", b.Source == nil || (b.Operation == archives.TakeSources && IsPart(*b.Source))},
		field{"core", all(slices.Concat(b.Core, b.Services), isText)},
	)
}

// IsPart reports whether a part is one that a backup can have.
func IsPart(p source.Part) bool {
	if s := p.Snapshot; s != nil && (p.Kind.HasServers() || !isSnapshot(*s)) {
		return false
	}
	if !isLayout(p.Layout) || p.Stack != "" && !source.IsContainerName(p.Stack) {
		return false
	}

	if !p.Kind.HasServers() {
		isKind := p.Kind == source.Paths && p.Stack == "" || p.Kind == source.Compose && p.Stack != ""
		return isKind && len(p.Paths) > 0 && all(p.Paths, IsPath) && p.Server+p.Database == "" && !p.Accounts
	}

	const longest = 256
	isName := len(p.Database) <= longest && !strings.ContainsRune(p.Database, 0)
	isServer := serverForm.MatchString(p.Server) || source.IsContainerName(p.Container())
	return len(p.Paths) == 0 && isServer && isName && p.Accounts == (p.Database == "")
}

func isSnapshot(s source.Snapshot) bool {
	isPortion := func(p string) bool { return slices.Contains([]string{"", "1/1", "1/4", "2/4", "3/4", "4/4"}, p) }
	return all([]string{s.ID, s.RepositoryID}, model.SHA256Pattern.MatchString) && isText(s.Repository) && s.Bytes >= 0 &&
		all([]string{string(s.Read), string(s.Flaw)}, isPortion)
}

// isLayout checks what a restore passes to a host. Messages quote the paths of a layout, so those may have any character.
func isLayout(l source.Layout) bool {
	var names []string
	for _, p := range l.Places {
		if v := p.Volume; v != nil {
			names = append(names, v.Name, v.Stack, v.Key)
		}
		names = append(names, p.Container, p.Service)
		if !path.IsAbs(p.Path) || path.Clean(p.Path) != p.Path || p.Path == "/" || p.Lost != nil && !idForm.MatchString(p.Lost.Backup) {
			return false
		}
	}

	for _, s := range l.Project.Servers {
		names = append(names, s.Container, s.Service)
		if s.IsArchived && !path.IsAbs(s.Directory) {
			return false
		}
	}

	return all(names, func(name string) bool { return name == "" || source.IsContainerName(name) })
}

// IsPath reports whether a text is a clean, absolute path that a message can show.
func IsPath(text string) bool { return path.IsAbs(text) && path.Clean(text) == text && isText(text) }

// isText reports whether a text is one line that a message can show.
func isText(text string) bool {
	const longest = 4096
	return len(text) <= longest && !strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) || r == '`' })
}

func all(texts []string, holds func(string) bool) bool {
	return !slices.ContainsFunc(texts, func(text string) bool { return !holds(text) })
}
