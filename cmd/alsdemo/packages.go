package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"alsbot/sim/node"
)

const firstNginx = "1.28.3-2ubuntu1"

// hostPackages are the packages of the demo's plain hosts. The fix of openssl has waited longer than os.max_age allows.
// The update of rsync isn't in the security suite, so only its changelog makes it a security update.
var hostPackages = []node.Package{
	{Name: "bash", Installed: "5.3-2ubuntu1", Candidate: "5.3-2ubuntu1"},
	{Name: "libc6", Source: "glibc", Installed: "2.43-2ubuntu2", Candidate: "2.43-2ubuntu2.1", Security: true, Reboot: true,
		CVEs: []string{"CVE-2026-2001"}, Waited: 3},
	{Name: "nginx", Installed: firstNginx, Candidate: firstNginx},
	{Name: "openssl", Installed: "3.5.5-1ubuntu3", Candidate: "3.5.5-1ubuntu3.2", Security: true,
		CVEs: []string{"CVE-2026-1234", "CVE-2026-1235"}, Waited: 16},
	{Name: "rsync", Installed: "3.4.1-7", Candidate: "3.4.1-7ubuntu0.1", CVEs: []string{"CVE-2026-3456"}, Waited: 5},
	{Name: "tzdata", Installed: "2026a-1ubuntu1", Candidate: "2026c-0ubuntu1", Waited: 9},
}

// alsPackages are the packages of the demo's ALS nodes. They already have the fix of openssl, so that a visitor who patches the
// plain hosts has closed CVE-2026-1234 everywhere.
var alsPackages = []node.Package{
	{Name: "bash", Installed: "4.2-2ubuntu2.6", Candidate: "4.2-2ubuntu2.6"},
	{Name: "curl", Installed: "7.22.0-3ubuntu4.16", Candidate: "7.22.0-3ubuntu4.17", Security: true,
		CVEs: []string{"CVE-2026-4102"}, Waited: 2},
	{Name: "openssl", Installed: "1.0.1-4ubuntu5.39", Candidate: "1.0.1-4ubuntu5.39", Security: true,
		CVEs: []string{"CVE-2026-1234", "CVE-2026-1235"}, Waited: 16},
}

// stockPackages gives the clusters with which the demo starts their packages.
func (d *director) stockPackages() error {
	err := errors.Join(stock(d.scene.Web, hostPackages), stock(d.scene.WebStaging, hostPackages))
	for _, c := range []*node.Cluster{d.scene.Web, d.scene.WebStaging} {
		for host := range c.Addresses() {
			err = errors.Join(err, c.FurnishConfigTests(host))
		}
	}
	for _, c := range d.scene.ALS() {
		err = errors.Join(err, stock(c, alsPackages))
	}
	return err
}

// stock replaces the packages of each node of a cluster.
func stock(c *node.Cluster, packages []node.Package) (err error) {
	for name := range c.Addresses() {
		err = errors.Join(err, c.SetPackages(name, packages))
	}
	return err
}

// offer puts some packages on each node of a cluster, in place of those with the same names.
func offer(c *node.Cluster, offered ...node.Package) error {
	isReplaced := func(old node.Package) bool {
		return slices.ContainsFunc(offered, func(p node.Package) bool { return p.Name == old.Name })
	}
	for host := range c.Addresses() {
		packages, err := c.Packages(host)
		if err != nil {
			return err
		}
		if err := c.SetPackages(host, append(slices.DeleteFunc(packages, isReplaced), offered...)); err != nil {
			return err
		}
	}
	return nil
}

func isNginx(p node.Package) bool { return p.Name == "nginx" }

// publishNginx offers @web and @web-staging the next version of nginx, as a security update. harm is that of node.Package, or "".
func (d *director) publishNginx(harm string) error {
	version := fmt.Sprintf("%s.%d", firstNginx, d.nginxUpdates.Add(1))
	for _, c := range []*node.Cluster{d.scene.Web, d.scene.WebStaging} {
		for host := range c.Addresses() {
			packages, err := c.Packages(host)
			if err != nil {
				return err
			}
			nginx := &packages[slices.IndexFunc(packages, isNginx)]
			nginx.Candidate = version
			nginx.Security = true
			nginx.CVEs = []string{"CVE-2026-5150"}
			if harm != "" {
				nginx.Bad += " " + version
				nginx.Harm = harm
			}
			if err := c.SetPackages(host, packages); err != nil {
				return err
			}
		}
	}
	return nil
}

// nginxState names the newest version of nginx, if that is bad.
func (d *director) nginxState() string {
	packages, err := d.scene.Web.Packages(brokenHost)
	if err != nil {
		return err.Error()
	}
	if i := slices.IndexFunc(packages, isNginx); i >= 0 && slices.Contains(strings.Fields(packages[i].Bad), packages[i].Candidate) {
		return "nginx " + packages[i].Candidate
	}
	return ""
}
