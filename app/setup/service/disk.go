package service

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/procfs"

	"alsbot/app/setup/firstconfig"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	"alsbot/internal/machine/ownhost"
	"alsbot/internal/model/source"
)

// This file finds out what a directory for copies would be lost with.

// CopyDirRequest is a directory for copies, and the paths of the alsbot host's own data that would be copied there.
type CopyDirRequest struct {
	Directory string
	Data      []string
}

// CopyDir is where copies would be.
type CopyDir struct {
	// Directory is that of the wish, or one inside it if that belongs to somebody else.
	Directory string
	// IsBesideData and IsBesideStore are true if the directory shares a disk with that data, or with alsbot's store.
	IsBesideData, IsBesideStore bool
	// FileServer is the host from which the directory is mounted, or "". Export is the directory's path there, if the mount shows it.
	FileServer, Export string
}

// examineTime limits the wait for a mount that hangs.
const examineTime = 10 * time.Second

func examine(ctx context.Context, w CopyDirRequest) (CopyDir, error) {
	location, err := offsite.Open(new(config.Config), w.Directory)
	if err == nil {
		err = location.CheckMount(ctx)
	}
	if err != nil {
		return CopyDir{}, err
	}

	var found CopyDir
	done := make(chan error, 1)
	go func() {
		var err error
		found, err = w.place()
		done <- err
	}()

	select {
	case err := <-done:
		return found, err
	case <-time.After(examineTime):
		return CopyDir{}, fmt.Errorf("%s doesn't answer. Check its file server, or choose another directory", w.Directory)
	case <-ctx.Done():
		return CopyDir{}, ctx.Err()
	}
}

func (w CopyDirRequest) place() (p CopyDir, err error) {
	a, err := serviceAccount()
	if err != nil {
		return p, err
	}

	p.Directory = w.Directory
	existing := w.Directory
	switch info, err := os.Stat(existing); {
	case err != nil:
		existing = filepath.Dir(existing)
	case !info.IsDir():
		return p, fmt.Errorf("%s is no directory. Choose another one", w.Directory)
	case int(info.Sys().(*syscall.Stat_t).Uid) != a.uid && filepath.Base(existing) != Name:
		p.Directory = filepath.Join(w.Directory, Name)
	}

	if offsite.OutsideSandbox(p.Directory) {
		return p, fmt.Errorf("the service may not write to %s. Choose a directory below /mnt, /srv or /var/backups", w.Directory)
	}

	resolved, err := filepath.EvalSymlinks(existing)
	if err != nil {
		return p, fmt.Errorf("%s doesn't exist. Mount or create it, or choose another directory", existing)
	}
	if err := p.findFileServer(filepath.Join(resolved, strings.TrimPrefix(p.Directory, existing))); err != nil {
		return p, err
	}

	isBeside := func(path string) bool { return ownhost.SameDisk(resolved, path) }
	p.IsBesideData = slices.ContainsFunc(w.Data, isBeside)
	p.IsBesideStore = isBeside(filepath.Dir(firstconfig.StoreFile))
	return p, nil
}

// remote matches the source of a mount over NFS, sshfs or SMB. One of its groups is the host.
var remote = regexp.MustCompile(`^(?://([^/]+)/|(?:[^/@]+@)?(?:\[(.+)\]|([^/:]+)):)`)

// findFileServer looks the real path of the directory up among the mounts.
func (p *CopyDir) findFileServer(dir string) error {
	mounts, err := procfs.GetMounts()
	if err != nil {
		return err
	}

	var nearest procfs.MountInfo
	for _, m := range mounts {
		if source.IsWithin(dir, m.MountPoint) && len(m.MountPoint) >= len(nearest.MountPoint) {
			nearest = *m
		}
	}

	if groups := remote.FindStringSubmatch(nearest.Source); groups != nil {
		p.FileServer = strings.Join(groups[1:], "")
		if export := strings.TrimPrefix(nearest.Source, groups[0]); filepath.IsAbs(export) {
			p.Export = filepath.Join(export, strings.TrimPrefix(dir, nearest.MountPoint))
		}
	}

	return nil
}
