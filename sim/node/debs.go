package node

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
)

// This file has what dpkg and apt do for the debs that alsbot rebuilds from a node's files.

// describePackage answers `dpkg-query -s NAME` and `dpkg-query --control-path NAME`. No package has maintainer scripts.
func (t *tool) describePackage(all []Package) int {
	i := packageNamed(all, t.args[1])
	if i < 0 {
		return t.fail(1, "dpkg-query: package '%s' is not installed", t.args[1])
	}
	if t.args[0] == "-s" {
		t.say("Package: %s\nStatus: install ok installed\nInstalled-Size: 2048\nArchitecture: amd64\nVersion: %s\nDescription: a package\n",
			all[i].Name, all[i].Installed)
	}
	return 0
}

// readDeb returns the name of a deb's package, with its version as the candidate.
func readDeb(path string) (p Package, err error) {
	deb, err := os.ReadFile(path)
	if err != nil {
		return p, err
	}
	const headerSize = 60
	members := map[string][]byte{}
	for rest := bytes.TrimPrefix(deb, []byte("!<arch>\n")); len(rest) >= headerSize; {
		size, err := strconv.Atoi(strings.TrimSpace(string(rest[48:58])))
		if err != nil || headerSize+size+size%2 > len(rest) {
			return p, fmt.Errorf("%s is no whole archive", path)
		}
		members[strings.TrimSpace(string(rest[:16]))] = rest[headerSize : headerSize+size]
		rest = rest[headerSize+size+size%2:]
	}
	unzipped, err := gzip.NewReader(bytes.NewReader(members["control.tar.gz"]))
	if err != nil || members["data.tar.gz"] == nil {
		return p, fmt.Errorf("%s lacks a member", path)
	}
	files := tar.NewReader(unzipped)
	for header := new(tar.Header); header.Name != "./control"; {
		if header, err = files.Next(); err != nil {
			return p, err
		}
	}
	control, err := io.ReadAll(files)
	for line := range strings.Lines(string(control)) {
		switch field, value, _ := strings.Cut(strings.TrimSpace(line), ": "); field {
		case "Package":
			p.Name = value
		case "Version":
			p.Candidate = value
		}
	}
	return p, err
}

// installDebs is `apt-get install FILE…`. The packages' scripts restart no service.
func (t *tool) installDebs(all []Package, files []string) int {
	var chosen []Package
	for _, file := range files {
		p, err := readDeb(file)
		if err != nil || packageNamed(all, p.Name) < 0 {
			return t.fail(100, "E: Unsupported file %s given on commandline", file)
		}
		p.Installed = all[packageNamed(all, p.Name)].Installed
		chosen = append(chosen, p)
	}
	switch {
	case slices.Contains(t.args, "-s"):
		return t.simulate(chosen)
	case !t.mayMount():
		return t.fail(100, "E: Could not open lock file /var/lib/dpkg/lock-frontend - open (13: Permission denied)")
	case t.value("apt") == "fails":
		return t.fail(100, "E: Sub-process /usr/bin/dpkg returned an error code (1)")
	}
	for _, p := range chosen {
		t.say("dpkg: warning: downgrading %s from %s to %s\n", p.Name, p.Installed, p.Candidate)
		t.sleep(t.s.Pace)
		t.say("Setting up %s (%s) ...\n", p.Name, p.Candidate)
		if t.value("apt") == "pretends" {
			continue
		}
		all[packageNamed(all, p.Name)].Installed = p.Candidate
		if err := errors.Join(savePackages(t.root, all), replaceLibrary(t.root, p.Name), acquit(t.root, p.Name)); err != nil {
			return t.fail(100, "dpkg: error processing package %s: %s", p.Name, err)
		}
	}
	return 0
}
