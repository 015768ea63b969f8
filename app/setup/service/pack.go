package service

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"alsbot/app/setup/firstconfig"
)

// pack returns a tar.gz of the service's directory, as it will be after an installation.
func pack(ctx context.Context, i Installation) ([]byte, error) {
	in, err := readInstalled(ctx)
	if err != nil {
		return nil, err
	}

	r, err := in.apply(i.Options)
	a, unknown := serviceAccount()
	if err := cmp.Or(err, unknown); err != nil {
		return nil, err
	}

	var out bytes.Buffer
	zipped := gzip.NewWriter(&out)
	archive := tar.NewWriter(zipped)
	add := func(h *tar.Header, path, text string) {
		h.Name = strings.TrimPrefix(path, "/")
		h.Size = int64(len(text))
		unwritten := archive.WriteHeader(h)
		_, cut := io.WriteString(archive, text)
		err = cmp.Or(err, unwritten, cut)
	}

	future := map[string]string{firstconfig.ConfigFile: r.Text}
	maps.Copy(future, r.Secrets)
	for file, key := range i.Keys {
		future[file] = key
		future[file+".pub"] = PublicKey(key) + " " + Name + "\n"
	}

	unread := filepath.Walk(firstconfig.Directory, func(path string, info fs.FileInfo, err error) error {
		if _, isReplaced := future[path]; isReplaced || err != nil || path == recordFile || info.Mode().Type()&^(fs.ModeDir|fs.ModeSymlink) != 0 {
			return err
		}

		link, _ := os.Readlink(path) // Only a link has one.
		h, err := tar.FileInfoHeader(info, link)
		text := ""
		if err == nil && info.Mode().IsRegular() {
			text, err = readIfAny(path)
		}
		if err == nil {
			add(h, path, text)
		}

		return err
	})

	for _, path := range slices.Sorted(maps.Keys(future)) {
		h := &tar.Header{Mode: 0o640, Uname: "root", Gname: Name, Gid: a.gid, ModTime: time.Now()}
		if i.Keys[path] != "" {
			h = &tar.Header{Mode: 0o600, Uname: Name, Uid: a.uid, Gname: Name, Gid: a.gid, ModTime: time.Now()}
		}
		add(h, path, future[path])
	}

	err = errors.Join(err, unread, archive.Close(), zipped.Close())
	return out.Bytes(), err
}
