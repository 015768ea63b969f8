package service

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/procfs"

	"alsbot/app/setup/firstconfig"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	"alsbot/internal/machine/ownhost"
	"alsbot/internal/model/source"
)

// This file finds out on which disk or file server a directory for copies is, and so what would be lost together with the copies.

// CopyDirRequest is a directory for copies, and the paths of the alsbot host's own data that would be copied there.
type CopyDirRequest struct {
	Directory string
	Data      []string
}

// CopyDir describes the directory in which the copies would be.
type CopyDir struct {
	// Directory is the requested directory, or its subdirectory "alsbot" if the requested one belongs to another user.
	Directory string
	// IsBesideData and IsBesideStore are true if the directory shares a disk with the request's Data, or with alsbot's store.
	IsBesideData, IsBesideStore bool
	// FileServer is the host from which the directory is mounted, or "". Export is the directory's path there, if the mount shows it.
	FileServer, Export string
}

// examineTimeout limits the wait for a mount that hangs.
const examineTimeout = 10 * time.Second

// examine checks that a directory can take copies, and finds out where it is. It gives up if the directory's mount hangs.
func examine(ctx context.Context, req CopyDirRequest) (CopyDir, error) {
	location, err := offsite.Open(new(config.Config), req.Directory)
	if err != nil {
		return CopyDir{}, err
	}
	if err := location.CheckMount(ctx); err != nil {
		return CopyDir{}, err
	}

	// A system call on a mount that hangs can't be canceled, so it runs in a goroutine.
	var dir CopyDir
	done := make(chan error, 1)
	go func() {
		var err error
		dir, err = req.locate()
		done <- err
	}()

	select {
	case err := <-done:
		return dir, err
	case <-time.After(examineTimeout):
		return CopyDir{}, fmt.Errorf("%s doesn't answer. Check its file server, or choose another directory", req.Directory)
	case <-ctx.Done():
		return CopyDir{}, ctx.Err()
	}
}

// locate chooses the directory for the copies of backups, and finds its disk or its file server. It also notes whether that disk has this
// machine's data or alsbot's database, which would be lost with the copies. The requested directory may be missing, but not its parent.
func (req CopyDirRequest) locate() (dir CopyDir, err error) {
	a, err := serviceAccount()
	if err != nil {
		return dir, err
	}

	dir.Directory = req.Directory
	existing := req.Directory
	info, err := os.Stat(req.Directory)
	switch {
	case err != nil:
		existing = filepath.Dir(req.Directory)
	case !info.IsDir():
		return dir, fmt.Errorf("%s is no directory. Choose another one", req.Directory)
	case !a.owns(info) && filepath.Base(req.Directory) != Name: // Setup doesn't take over another user's directory.
		dir.Directory = filepath.Join(req.Directory, Name)
	}

	if offsite.OutsideSandbox(dir.Directory) {
		return dir, fmt.Errorf("the service may not write to %s. Choose a directory below /mnt, /srv or /var/backups", req.Directory)
	}

	resolved, err := filepath.EvalSymlinks(existing)
	if err != nil {
		return dir, fmt.Errorf("%s doesn't exist. Mount or create it, or choose another directory", existing)
	}

	realPath := filepath.Join(resolved, strings.TrimPrefix(dir.Directory, existing))
	if err := dir.findFileServer(realPath); err != nil {
		return dir, err
	}

	isOnSameDisk := func(path string) bool { return ownhost.SameDisk(resolved, path) }
	dir.IsBesideData = slices.ContainsFunc(req.Data, isOnSameDisk)
	dir.IsBesideStore = isOnSameDisk(filepath.Dir(firstconfig.StoreFile))
	return dir, nil
}

// remoteSource matches the start of a mount's source for NFS, sshfs or SMB. One of its groups is the host, and the others are empty.
var remoteSource = regexp.MustCompile(`^(?://([^/]+)/|(?:[^/@]+@)?(?:\[(.+)\]|([^/:]+)):)`)

// findFileServer finds out whether realPath, the directory for copies with its links resolved, is mounted over NFS, sshfs or SMB.
// If so, it sets FileServer to that host, and Export to the directory's path there. The mount "nas:/export" gives "nas" and "/export/…".
func (d *CopyDir) findFileServer(realPath string) error {
	mounts, err := procfs.GetMounts()
	if err != nil {
		return err
	}

	var nearest procfs.MountInfo
	for _, m := range mounts {
		if source.IsWithin(realPath, m.MountPoint) && len(m.MountPoint) >= len(nearest.MountPoint) {
			nearest = *m
		}
	}

	if groups := remoteSource.FindStringSubmatch(nearest.Source); groups != nil {
		d.FileServer = strings.Join(groups[1:], "")
		if export := strings.TrimPrefix(nearest.Source, groups[0]); filepath.IsAbs(export) {
			d.Export = filepath.Join(export, strings.TrimPrefix(realPath, nearest.MountPoint))
		}
	}

	return nil
}
