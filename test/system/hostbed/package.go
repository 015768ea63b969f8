package hostbed

import (
	"cmp"
	"compress/gzip"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// Package describes a small Debian package for all architectures.
type Package struct {
	Name, Version string
	// Depends is the field of that name. Fields has further whole lines, such as "Conflicts: old" or "Phased-Update-Percentage: 0".
	Depends string
	Fields  []string
	// Config is the text of the package's config file, /etc/NAME.conf. Without a text there is no such file.
	Config string
	// File is the path of one more file, which holds the version.
	File string
	// Contents has further files, by path.
	Contents map[string]string
	// Changelog is the text of the package's changelog.Debian.gz, or of the file that ChangelogName names.
	Changelog, ChangelogName string
	// Links has symbolic links, by path.
	Links map[string]string
	// Postinst is shell code that runs when dpkg configures the package.
	Postinst string
	// Preinst runs before dpkg unpacks the package, Prerm before dpkg replaces or removes its files, and Postrm after that.
	Preinst, Prerm, Postrm string
	// Reboot makes the package ask for a reboot, as Ubuntu's packages do.
	Reboot bool

	// A package from Node.Repack or Node.DebianUpdates has its archive and its control file already.
	repacked        []byte
	repackedControl string
}

// Repack returns one of Debian's own packages as the node has it, with all its scripts, in a higher version. postinst is shell
// code that runs before the package's own. The package accepts higher versions of its dependencies.
func (n *Node) Repack(name, postinst string) Package {
	n.bed.t.Helper()
	p := Package{Name: name, Version: n.Versions()[name] + "+fix1"}
	encoded := n.Run(`
		rm -rf /var/tmp/repack; mkdir /var/tmp/repack; cd /var/tmp/repack
		dpkg-repack --generate "$1" >/dev/null 2>&1 || [ -d dpkg-repack*/DEBIAN ]
		mv dpkg-repack* tree
		sed -i "s/^Version: .*/Version: $2/; /Depends:/s/(= /(>= /g; /^Depends:/s/(<< [^)]*)//g" tree/DEBIAN/control
		[ -z "$3" ] || printf '%s\n' "$3" | sed -i '1r /dev/stdin' tree/DEBIAN/postinst
		dpkg-deb -Znone -b tree package.deb >/dev/null 2>&1
		base64 -w 0 package.deb`, name, p.Version, postinst)
	var err error
	p.repacked, err = base64.StdEncoding.DecodeString(encoded)
	must(n.bed.t, err)
	p.repackedControl = n.Run(`dpkg-deb -f /var/tmp/repack/package.deb; rm -r /var/tmp/repack`) + "\n"
	return p
}

// Kernel returns the package of a kernel such as "6.8.0-2", and the package linux-image-generic that depends on it.
func Kernel(release string) []Package {
	flavoured := release + "-generic"
	image := Package{Name: "linux-image-" + flavoured, Version: release, File: "/boot/vmlinuz-" + flavoured, Reboot: true}
	return []Package{image, {Name: "linux-image-generic", Version: release, Depends: image.Name}}
}

func (p Package) control() string {
	if p.repacked != nil {
		return p.repackedControl
	}
	lines := []string{"Package: " + p.Name, "Version: " + p.Version, "Architecture: all", "Maintainer: Nobody <nobody@example.org>"}
	if p.Depends != "" {
		lines = append(lines, "Depends: "+p.Depends)
	}
	return strings.Join(append(lines, p.Fields...), "\n") + "\nDescription: a package for tests\n"
}

func (p Package) files() map[string]string {
	files := map[string]string{"DEBIAN/control": p.control()}
	maps.Copy(files, p.Contents)
	if p.Config != "" {
		files["etc/"+p.Name+".conf"] = p.Config
		files["DEBIAN/conffiles"] = "/etc/" + p.Name + ".conf\n"
	}
	if p.File != "" {
		files[p.File] = p.Version + "\n"
	}
	if p.Changelog != "" {
		var compressed strings.Builder
		zip := gzip.NewWriter(&compressed)
		_, _ = io.WriteString(zip, p.Changelog) // A builder takes everything.
		_ = zip.Close()
		files["usr/share/doc/"+p.Name+"/"+cmp.Or(p.ChangelogName, "changelog.Debian.gz")] = compressed.String()
	}
	script := p.Postinst
	if p.Reboot {
		script += "\necho '*** System restart required ***' >/run/reboot-required; echo " + p.Name + " >>/run/reboot-required.pkgs"
	}
	for name, code := range map[string]string{"preinst": p.Preinst, "postinst": script, "prerm": p.Prerm, "postrm": p.Postrm} {
		if code != "" {
			files["DEBIAN/"+name] = "#!/bin/sh\nset -e\n" + code + "\n"
		}
	}
	return files
}

// build has dpkg-deb make the package's archive in an empty directory.
func (p Package) build(dir string) ([]byte, error) {
	if p.repacked != nil {
		return p.repacked, nil
	}
	for name, text := range p.files() {
		path := filepath.Join(dir, "tree", name)
		if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
			return nil, err
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			return nil, err
		}
	}
	for name, target := range p.Links {
		path := filepath.Join(dir, "tree", name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o750), os.Symlink(target, path)); err != nil {
			return nil, err
		}
	}
	cmd := exec.CommandContext(context.Background(), "sh", "-ec",
		`chmod -R go+rX tree; find tree/DEBIAN -name 'p*' -exec chmod 755 {} +; dpkg-deb -Znone -b tree package.deb`)
	cmd.Dir = dir
	if output, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("dpkg-deb refuses %s: %w: %s", p.Name, err, output)
	}
	return os.ReadFile(filepath.Join(dir, "package.deb"))
}

// Entry returns an entry of a changelog that was written some days ago.
func Entry(source, version string, suite Suite, daysAgo int, change string) string {
	date := time.Now().AddDate(0, 0, -daysAgo).Add(-time.Hour).Format(time.RFC1123Z)
	return fmt.Sprintf("%s (%s) %s; urgency=medium\n\n  * %s\n\n -- Nobody <nobody@example.org>  %s\n\n",
		source, version, suite, change, date)
}
