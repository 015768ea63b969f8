package copies

import (
	"cmp"
	"context"
	"fmt"

	"github.com/minio/minio-go/v7"

	"alsbot/internal/config"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/shell"
)

// This file recognizes objects that a bucket moved to archive storage, such as Glacier. They are listed with their size, but
// nobody can read them until they are thawed.

// ArchivedError is the error for a file in archive storage.
type ArchivedError struct {
	place, class string
	isThawing    bool
	thaw         []string // thaw is the command that makes the file readable.
}

func (e *ArchivedError) Error() string { return e.Cause() + ". " + e.Remedy() }

// Cause says where the file is, as a clause.
func (e *ArchivedError) Cause() string {
	return fmt.Sprintf("%s is in archive storage (%s)", e.place, e.class)
}

// Remedy says what makes the file readable. It has no full stop.
func (e *ArchivedError) Remedy() string {
	if e.isThawing {
		return "It is being thawed, which can take hours. Try again later"
	}
	return "Thaw it with `" + shell.Names(e.thaw...) + "`. That can take hours. Then try again"
}

const classHeader = "X-Amz-Storage-Class"

// archived returns the error for an object in archive storage, such as Glacier, with the command that makes it readable again.
// info is the object's metadata, and may be empty.
func (b *bucket) archived(name string, info minio.ObjectInfo) *ArchivedError {
	class := printed.Printable(cmp.Or(info.Metadata.Get(classHeader), "class unknown"), 40)
	request := "Days=7"
	if class == "INTELLIGENT_TIERING" { // Such an object moves back for good, and Amazon refuses a number of days.
		request = "{}"
	}

	thaw := []string{"aws", "s3api", "restore-object", "--bucket", b.name, "--key", b.key(name), "--restore-request", request}
	if endpoint := b.core.EndpointURL().String(); endpoint != amazonEndpoint {
		thaw = append(thaw, "--endpoint-url", endpoint)
	}

	isThawing := info.Restore != nil && info.Restore.OngoingRestore
	return &ArchivedError{place: b.place(name), class: class, isThawing: isThawing, thaw: thaw}
}

// Dependable returns nil if alsbot can open a backup's copy now, and can expect to do so later. Unlike Open, it also returns an
// *ArchivedError for a copy that was thawed from storage such as Glacier, and is readable only for some days.
// It doesn't compare the content.
func Dependable(ctx context.Context, cfg *config.Config, cluster config.Cluster, c backups.Copy) error {
	ctx, cancel := context.WithTimeout(ctx, statTimeout)
	defer cancel()

	f, err := Open(ctx, cfg, cluster, c, 0)
	if err != nil {
		return err
	}
	_ = f.Close() // Nothing was written.

	dir, name := splitPlace(c.Place)
	storage, err := At(cfg, dir)
	if err != nil {
		return err
	}
	b, isBucket := storage.(*bucket)
	if !isBucket {
		return nil
	}

	info, err := b.stat(ctx, name)
	if err != nil {
		return err
	}
	if info.Restore != nil { // The object was thawed, and will return to archive storage.
		return b.archived(name, info)
	}
	return nil
}
