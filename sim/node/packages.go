package node

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Package is an installed package of a node's operating system.
type Package struct {
	Name      string `json:"name"`
	Installed string `json:"installed"`
	Candidate string `json:"candidate"`          // the newest version in the archive
	Security  bool   `json:"security,omitempty"` // the candidate comes from the security source
	Reboot    bool   `json:"reboot,omitempty"`   // the node needs a reboot after the candidate is installed
	// Source is the source package, if that has another name.
	Source string `json:"source,omitempty"`
	// Vendor is true if the candidate comes from the archive of the origin Acme, which has no security suite.
	Vendor bool `json:"vendor,omitempty"`
	// CVEs has the IDs that the candidate's entry in the changelog names. That entry is Waited days old.
	CVEs   []string `json:"cves,omitempty"`
	Waited int      `json:"waited,omitempty"`
	// Bad has versions, separated by blanks, that do Harm for as long as they are installed. Harm is a value of the fault update,
	// or STATUS=site. On a host in use, it may also be STATUS=SERVICE, which holds from that service's next start on.
	Bad  string `json:"bad,omitempty"`
	Harm string `json:"harm,omitempty"`
}

func (p Package) source() string { return cmp.Or(p.Source, p.Name) }

func (p Package) outdated() bool { return p.Installed != p.Candidate }

// firstPackages returns the packages of a new node. Three have security updates, and one of those needs a reboot.
func firstPackages() []Package {
	return []Package{
		{Name: "bash", Installed: "5.3-2ubuntu1", Candidate: "5.3-2ubuntu1"},
		{Name: "curl", Installed: "8.18.0-1ubuntu2", Candidate: "8.18.0-1ubuntu2.1", Security: true, CVEs: []string{"CVE-2026-2001"}},
		{Name: "libc6", Installed: "2.43-2ubuntu2", Candidate: "2.43-2ubuntu2.1", Security: true, Reboot: true},
		{Name: "openssl", Installed: "3.5.5-1ubuntu3", Candidate: "3.5.5-1ubuntu3.2", Security: true,
			CVEs: []string{"CVE-2026-1234", "CVE-2026-1235"}},
		{Name: "tzdata", Installed: "2026a-1ubuntu1", Candidate: "2026c-0ubuntu1"},
	}
}

// These files are below a node's directory. The packages aren't part of State, which every call of kato has to decode.
const (
	packagesFile   = "var/lib/dpkg/packages.json"
	rebootRequired = "var/run/reboot-required"
)

// Packages returns the packages of a node.
func (c *Cluster) Packages(ip string) ([]Package, error) { return packagesOf(c.disk.path(ip)) }

// SetPackages replaces the packages of a node.
func (c *Cluster) SetPackages(ip string, all []Package) error {
	return savePackages(c.disk.path(ip), all)
}

func packagesOf(root string) (all []Package, err error) {
	text, err := os.ReadFile(filepath.Join(root, packagesFile))
	if errors.Is(err, fs.ErrNotExist) {
		return firstPackages(), nil
	}
	if err == nil {
		err = json.Unmarshal(text, &all)
	}
	return all, err
}

func savePackages(root string, all []Package) error {
	file := filepath.Join(root, packagesFile)
	text, err := json.Marshal(all)
	if err := errors.Join(err, os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file+".new", text, 0o644)); err != nil {
		return err
	}
	return os.Rename(file+".new", file)
}

// releaseFiles returns the files that say which Ubuntu a node runs, and that its packages ask for reboots.
func releaseFiles(plain bool) map[string]string {
	version := "12.04"
	if plain {
		// Plain hosts run a release that still has support. A long-term release comes in every even year, and has five years.
		lastYear := time.Now().Year() - 1
		version = fmt.Sprintf("%d.04", max(2026, lastYear-lastYear%2)-2000)
	}
	return map[string]string{
		"etc/os-release":                        fmt.Sprintf("NAME=\"Ubuntu\"\nID=ubuntu\nVERSION_ID=%q\n", version),
		"etc/kernel/postinst.d/update-notifier": "#!/bin/sh\n",
	}
}

// withPackages turns a command that needs the node's packages into a tool.
func withPackages(command func(*tool, []Package) int) func(*tool) int {
	return func(t *tool) int {
		all, err := packagesOf(t.root)
		if err != nil {
			return t.fail(2, "%s: %s", t.name, err)
		}
		return command(t, all)
	}
}

func packageNamed(all []Package, name string) int {
	return slices.IndexFunc(all, func(p Package) bool { return p.Name == name })
}

// dpkg knows its architecture, and compares two versions of a package, of which the candidate is the greater.
func (t *tool) dpkg(all []Package) int {
	switch a := t.args; {
	case slices.Equal(a, []string{"--print-architecture"}):
		t.say("amd64\n")
		return 0
	case len(a) != 4 || a[0] != "--compare-versions" || a[2] != "gt":
		return t.unsimulated()
	case strings.Trim(a[1]+a[3], "0123456789") == "": // Plain numbers have an order, whatever the archive has.
		if cmp.Or(cmp.Compare(len(a[1]), len(a[3])), cmp.Compare(a[1], a[3])) > 0 {
			return 0
		}
	case slices.ContainsFunc(all, func(p Package) bool { return p.Installed == a[1] && p.Candidate == a[3] }):
		return 1
	case a[1] != a[3] && slices.ContainsFunc(all, func(p Package) bool { return p.Candidate == a[1] || isKernelOf(p, a[1]) }):
		return 0
	}
	return 1
}

// isKernelOf reports whether a package is a kernel whose candidate is a version, followed by a flavour.
func isKernelOf(p Package, version string) bool {
	return p.Name == "linux-image" && strings.HasPrefix(p.Candidate, version)
}

// dpkgQuery answers `dpkg-query -W -f FORMAT`, -s, --control-path, and -L and -S for the files that services use.
func (t *tool) dpkgQuery(all []Package) int {
	if len(t.args) == 2 && (t.args[0] == "-s" || t.args[0] == "--control-path") {
		return t.describePackage(all)
	}
	if len(t.args) > 0 && (t.args[0] == "-L" || t.args[0] == "-S") {
		return t.queryFiles()
	}
	if len(t.args) != 3 || t.args[0] != "-W" || t.args[1] != "-f" {
		return t.unsimulated()
	}
	if err := writeChangelogs(t.root, all); err != nil {
		return t.fail(2, "dpkg-query: %s", err)
	}
	for _, p := range all {
		t.say("%s", strings.NewReplacer("${Package}", p.Name, "${Architecture}", "amd64", "${Status}", "install ok installed",
			"${Version}", p.Installed, "${Source}", p.Source, `\n`, "\n").Replace(t.args[2]))
	}
	return 0
}
