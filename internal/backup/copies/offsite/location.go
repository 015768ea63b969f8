// Package offsite makes the copies in a location describe themselves. Each has a small record in the folder .alsbot there, from
// which `alsbot recover` learns what the copy is. Whoever can write to a location can write records too, so none is trusted.
//
// check.go checks each field of a record.
package offsite

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"reflect"
	"strings"
	"time"

	"alsbot/internal/backup/copies"
	"alsbot/internal/config"
)

// Folder contains the records of a location. A record's name is that of its copy, followed by recordEnding.
const (
	Folder       = ".alsbot"
	recordEnding = ".json"
)

// callLimit is how long a location may take for one record, and listLimit for a list of its files.
const (
	callLimit = time.Minute
	listLimit = 10 * time.Minute
)

// Location is a directory of the alsbot host, or a bucket with a prefix.
type Location struct {
	copies.Storage
	Where string
}

// Open returns a location that the config names.
func Open(cfg *config.Config, where string) (Location, error) {
	storage, err := copies.At(cfg, where)
	if err != nil {
		return Location{}, err
	}
	return Location{Storage: storage, Where: strings.TrimSuffix(where, "/")}, nil
}

// PlaceOf returns the path or the URL of a file.
func (l Location) PlaceOf(name string) string { return l.Where + "/" + name }

// RecordName returns where the record of a copy is, within its location.
func RecordName(name string) string { return Folder + "/" + name + recordEnding }

// Files returns the sizes of the location's files by their names.
func (l Location) Files(ctx context.Context) (map[string]int64, error) {
	ctx, cancel := context.WithTimeout(ctx, listLimit)
	defer cancel()
	return l.List(ctx, "")
}

// Described returns the names of the copies that have a record.
func (l Location) Described(ctx context.Context) (map[string]bool, error) {
	ctx, cancel := context.WithTimeout(ctx, listLimit)
	defer cancel()

	notes, err := l.List(ctx, Folder)
	if err != nil {
		return nil, err
	}

	names := map[string]bool{}
	for note := range notes {
		if name, ok := strings.CutSuffix(note, recordEnding); ok {
			names[name] = true
		}
	}
	return names, nil
}

// Read returns the record of a copy. The error is fs.ErrNotExist if there is none, and a *RecordError if it can't be used.
func (l Location) Read(ctx context.Context, name string) (Record, error) {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()

	// The extra byte lets parse recognize a record that is too large.
	raw, err := l.ReadNote(ctx, RecordName(name), MaxRecord+1)
	if err != nil {
		return Record{}, err
	}
	return parse(raw, name)
}

// Write stores a record, in place of any other one for its copy.
func (l Location) Write(ctx context.Context, r Record) error {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()

	explain := func(err error) error { return fmt.Errorf("writing the record of %s: %w", l.PlaceOf(r.File), err) }
	raw, err := json.MarshalIndent(r, "", " ")
	if err != nil {
		return explain(err)
	}
	if err := l.WriteNote(ctx, RecordName(r.File), append(raw, '\n')); err != nil {
		return explain(err)
	}
	return nil
}

// Update keeps the record beside a backup's copy current. It writes r if the copy has no record, or if this installation of alsbot wrote
// one with other facts. It leaves a record of another installation alone, and also a record that is unusable or in archive storage.
func (l Location) Update(ctx context.Context, r Record) error {
	old, err := l.Read(ctx, r.File)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return l.Write(ctx, r)
	case errors.As(err, new(*RecordError)), errors.As(err, new(*copies.ArchivedError)):
		return nil
	case err != nil:
		return err
	}

	// Name is that of the installation that wrote the record.
	isSameInstallation := old.Name == r.Name
	isSameFile := old.SHA256 == r.SHA256
	isUpToDate := isSameFile && reflect.DeepEqual(old.Backup, r.Backup)
	if !isSameInstallation || isUpToDate {
		return nil
	}

	if isSameFile {
		r.Keys = old.Keys // The file keeps the recipients that it was encrypted to. The config may have others by now.
	}
	return l.Write(ctx, r)
}

// Forget removes the record of a copy that is gone. If the location allows no removal, the record stays, which is no error.
func (l Location) Forget(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	if err := l.RemoveNote(ctx, RecordName(name)); !errors.Is(err, copies.ErrUndeletable) {
		return err
	}
	return nil
}

// Undeletable returns the warning for an error that is copies.ErrUndeletable. It has no full stop.
func Undeletable(where string, refusal error) string {
	return fmt.Sprintf("alsbot can write to %s, but not delete there: %v. "+
		"If you don't intend that, allow deleting. Otherwise, make sure that the lock ends, or that a lifecycle rule frees the space",
		where, refusal)
}
