package service

import (
	"archive/tar"
	"bytes"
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

// pack returns a tar.gz of the service's directory, as it will be after an installation. It changes no file.
func pack(ctx context.Context, installation Installation) ([]byte, error) {
	current, err := readInstalled(ctx)
	if err != nil {
		return nil, err
	}

	result, err := current.apply(installation.Options)
	if err != nil {
		return nil, err
	}

	a, err := serviceAccount()
	if err != nil {
		return nil, err
	}

	planned := map[string]string{firstconfig.ConfigFile: result.Text} // These are the files that the installation writes.
	maps.Copy(planned, result.Secrets)
	for file, key := range installation.Keys {
		planned[file] = key
		planned[file+".pub"] = PublicKey(key) + " " + Name + "\n"
	}

	var out bytes.Buffer
	zipped := gzip.NewWriter(&out)
	archive := tar.NewWriter(zipped)
	if err := addPresentFiles(archive, planned); err != nil {
		return nil, err
	}

	for _, path := range slices.Sorted(maps.Keys(planned)) {
		header := &tar.Header{Mode: 0o640, Uname: "root", Gname: Name, Gid: a.gid, ModTime: time.Now()}
		if isPrivateKey := installation.Keys[path] != ""; isPrivateKey {
			header = &tar.Header{Mode: 0o600, Uname: Name, Uid: a.uid, Gname: Name, Gid: a.gid, ModTime: time.Now()}
		}
		if err := addFile(archive, header, path, planned[path]); err != nil {
			return nil, err
		}
	}

	if err := errors.Join(archive.Close(), zipped.Close()); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

// addPresentFiles adds the files, directories and links in the service's directory to an archive. It leaves out setup's record, and the
// paths in replaced.
func addPresentFiles(archive *tar.Writer, replaced map[string]string) error {
	return filepath.Walk(firstconfig.Directory, func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}

		_, isReplaced := replaced[path]
		isSpecial := info.Mode().Type()&^(fs.ModeDir|fs.ModeSymlink) != 0 // That is a socket, a pipe or a device.
		if isReplaced || isSpecial || path == recordFile {
			return nil
		}

		link, _ := os.Readlink(path) // Only a link has a target.
		header, err := tar.FileInfoHeader(info, link)
		if err != nil {
			return err
		}

		text := ""
		if info.Mode().IsRegular() {
			if text, err = readIfAny(path); err != nil {
				return err
			}
		}
		return addFile(archive, header, path, text)
	})
}

// addFile writes one entry to an archive. It sets the header's name to the path without its leading slash, and the header's size.
func addFile(archive *tar.Writer, header *tar.Header, path, text string) error {
	header.Name = strings.TrimPrefix(path, "/")
	header.Size = int64(len(text))
	if err := archive.WriteHeader(header); err != nil {
		return err
	}

	_, err := io.WriteString(archive, text)
	return err
}
