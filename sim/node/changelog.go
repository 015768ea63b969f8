package node

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// This file has the changelogs of a node's packages. A simulated deb is the tar archive of its files.

const (
	docDir = "usr/share/doc"
	// docStamp has the packages whose changelogs are in docDir.
	docStamp = docDir + "/.packages"
)

func changelogPath(p Package) string { return docDir + "/" + p.Name + "/changelog.Debian.gz" }

// changelog returns the compressed changelog of a package's installed version, or of its candidate.
func (p Package) changelog(version string) []byte {
	var text bytes.Buffer
	zip := gzip.NewWriter(&text)
	write := func(version, suite, change string, date time.Time) {
		_, _ = fmt.Fprintf(zip, "%s (%s) %s; urgency=medium\n\n%s\n -- Nobody <nobody@example.com>  %s\n\n", // A buffer takes everything.
			p.source(), version, suite, change, date.Format(time.RFC1123Z))
	}
	released := clock().AddDate(0, 0, -p.Waited).Add(-time.Hour)
	if version == p.Candidate {
		change := "  * New upstream release.\n"
		for _, id := range p.CVEs {
			change += "  * SECURITY UPDATE: " + id + "\n"
		}
		write(p.Candidate, p.pocket(), change, released)
	}
	if p.outdated() {
		write(p.Installed, suite, "  * First release.\n", released.AddDate(0, -3, 0))
	}
	_ = zip.Close() // A buffer takes everything.
	return text.Bytes()
}

// download writes the deb of a package's candidate into the working directory.
func (t *tool) download(p Package) int {
	if t.value("apt") == "offline" {
		return t.fail(100, "E: Failed to fetch %s/pool/%s.deb  Could not resolve 'archive.example.com'", mirror, p.Name)
	}
	var deb bytes.Buffer
	archive := tar.NewWriter(&deb)
	text := p.changelog(p.Candidate)
	err := archive.WriteHeader(&tar.Header{Name: "./" + changelogPath(p), Mode: 0o644, Size: int64(len(text))})
	_, unwritten := archive.Write(text)
	err = errors.Join(err, unwritten, archive.Close(), os.WriteFile(p.Name+"_"+p.Candidate+"_amd64.deb", deb.Bytes(), 0o644))
	if err != nil {
		return t.fail(100, "E: %s", err)
	}
	return 0
}

// dpkgDeb answers `dpkg-deb --fsys-tarfile DEB`.
func (t *tool) dpkgDeb() int {
	if len(t.args) != 2 || t.args[0] != "--fsys-tarfile" {
		return t.unsimulated()
	}
	deb, err := os.ReadFile(t.args[1])
	if err != nil {
		return t.fail(2, "dpkg-deb: error: %s", err)
	}
	t.say("%s", deb)
	return 0
}

// writeChangelogs gives a node the changelogs of its installed versions. It is called when somebody lists the packages, because
// tests replace that list without an installation.
func writeChangelogs(root string, all []Package) error {
	stamp := fmt.Append(nil, all)
	if written, _ := os.ReadFile(filepath.Join(root, docStamp)); bytes.Equal(written, stamp) {
		return nil
	}
	for _, p := range all {
		if err := replaceFile(filepath.Join(root, changelogPath(p)), p.changelog(p.Installed)); err != nil {
			return err
		}
	}
	return replaceFile(filepath.Join(root, docStamp), stamp)
}

// replaceFile writes a file in one step, because other commands may be reading or writing it.
func replaceFile(path string, content []byte) error {
	draft := fmt.Sprintf("%s.%d", path, os.Getpid())
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(draft, content, 0o644), os.Rename(draft, path))
}
