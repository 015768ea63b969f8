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

// This file recognizes objects that a bucket has moved to archive storage, such as Glacier. They are listed with their size, but
// nobody can read them until they are thawed.

// ArchivedError is the error for a file in archive storage.
type ArchivedError struct {
	place, class string
	isThawing    bool
	thaw         []string // thaw is the command that makes the file readable.
}

func (a *ArchivedError) Error() string { return a.Cause() + ". " + a.Remedy() }

// Cause says where the file is, as a clause.
func (a *ArchivedError) Cause() string {
	return fmt.Sprintf("%s is in archive storage (%s)", a.place, a.class)
}

// Remedy says what makes the file readable. It has no full stop.
func (a *ArchivedError) Remedy() string {
	if a.isThawing {
		return "It is being thawed, which can take hours. Try again later"
	}
	return "Thaw it with `" + shell.Names(a.thaw...) + "`. That can take hours. Then try again"
}

const classHeader = "X-Amz-Storage-Class"

// archived describes an object in archive storage. info may be empty.
func (b *bucket) archived(name string, info minio.ObjectInfo) *ArchivedError {
	a := &ArchivedError{place: b.place(name), class: printed.Printable(cmp.Or(info.Metadata.Get(classHeader), "class unknown"), 40),
		isThawing: info.Restore != nil && info.Restore.OngoingRestore}
	request := "Days=7"
	if a.class == "INTELLIGENT_TIERING" { // Such an object moves back for good, and Amazon refuses a number of days.
		request = "{}"
	}

	a.thaw = []string{"aws", "s3api", "restore-object", "--bucket", b.name, "--key", b.key(name), "--restore-request", request}
	if endpoint := b.core.EndpointURL().String(); endpoint != amazon {
		a.thaw = append(a.thaw, "--endpoint-url", endpoint)
	}
	return a
}

// Dependable returns nil if alsbot can open a copy now, and can expect to do so later. Unlike Open, it also returns an
// *ArchivedError for a thawed copy, which is readable only for some days. It doesn't compare the content.
func Dependable(ctx context.Context, cfg *config.Config, cluster config.Cluster, c backups.Copy) error {
	ctx, cancel := context.WithTimeout(ctx, statTimeout)
	defer cancel()

	f, err := Open(ctx, cfg, cluster, c, 0)
	if err != nil {
		return err
	}

	_ = f.Close() // Nothing was written.
	where, name := split(c.Place)
	place, err := At(cfg, where)
	b, isBucket := place.(*bucket)
	if err != nil || !isBucket {
		return err
	}

	info, err := b.stat(ctx, name)
	if err == nil && info.Restore != nil {
		return b.archived(name, info)
	}
	return err
}
