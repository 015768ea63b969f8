package node

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
)

// This file has the further services of a plain host that is in use. nginx passes SiteName to php-fpm, and AppSite to app.
// app never reconnects to its database, so it answers 500 from each start of postgresql-15 until its own next start.

// AppSite is the second site of such a host.
const AppSite = "app.example.com"

// answerFile is beside a service's maps. It has the status with which the present process answers, unless that is 200.
const answerFile = "answer"

const database = "postgresql-15"

// daemonsInUse returns the further services, in the order of a boot. Each belongs to the package of its name.
func daemonsInUse() []daemon {
	return []daemon{
		{901, database, "postgres", []string{"libc6", "openssl"}},
		{902, "app", "app", []string{"libc6", "libxml2", "openssl"}},
		{903, "php-fpm", "php-fpm", []string{"libc6", "libxml2", "openssl", "php-cart"}},
		{904, "worker", "worker", []string{"libc6", "zlib1g"}},
	}
}

// backend is the service behind a site.
type backend struct {
	site, service string
	port          int
}

func backends() []backend { return []backend{{SiteName, "php-fpm", 9000}, {AppSite, "app", 8000}} }

func isInUse(root string) bool {
	_, missing := os.Stat(root + daemonsInUse()[0].file("comm"))
	return missing == nil
}

// daemonsOf returns the services that a node has, and its first process.
func daemonsOf(root string) []daemon {
	all := daemons()
	if isInUse(root) {
		all = allDaemons()
	}
	if hasDocker(root) {
		all = append(all, dockerDaemon())
	}
	return all
}

func allDaemons() []daemon { return slices.Concat(daemons(), daemonsInUse()) }

// PutInUse gives a plain host the services postgresql-15, app, php-fpm and worker, and the site AppSite.
func (c *Cluster) PutInUse(ip string) (err error) {
	root := c.disk.path(ip)
	for _, d := range daemonsInUse() {
		err = errors.Join(err, d.furnish(root, "/system.slice/"+d.name+".service"), d.start(root))
	}
	return err
}

// Sicken makes a service behind a site answer with a status, until its next start.
func (c *Cluster) Sicken(ip, name, status string) error {
	d, exists := daemonOn(c.disk.path(ip), name)
	if !exists {
		return fmt.Errorf("%s has no service %s", ip, name)
	}
	return d.answerWith(c.disk.path(ip), status)
}

func (d daemon) answerWith(root, status string) error {
	return os.WriteFile(root+d.file(answerFile), []byte(status), 0o644)
}

// afterStart sets the answers that follow from a new process of a service. A bad version may have a status as its harm.
func (d daemon) afterStart(root string) error {
	if !slices.ContainsFunc(daemonsInUse(), func(other daemon) bool { return other.pid == d.pid }) {
		return nil
	}
	if app, _ := daemonOn(root, "app"); d.name == database {
		if _, missing := os.Stat(root + app.file("maps")); missing == nil {
			return app.answerWith(root, "500")
		}
	}
	if harm := harmsOfVersions(root)[d.name]; !slices.Contains([]string{stops, breaks, loops}, harm) {
		return d.answerWith(root, harm)
	}
	return d.answerWith(root, "")
}

// status returns what nginx answers for a site.
func (b backend) status(root string) string {
	d, _ := daemonOn(root, b.service)
	if hasEnded(root, b.service) {
		return "502"
	}
	status, _ := os.ReadFile(root + d.file(answerFile)) // A service without the file is well.
	if b.site == SiteName {
		return cmp.Or(string(status), harmsOfVersions(root)["site"], "200")
	}
	return cmp.Or(string(status), "200")
}

// LostSites returns the sites of a host in use that don't answer 200.
func (c *Cluster) LostSites(ip string) (sites []string) {
	for _, b := range backends() {
		if root := c.disk.path(ip); b.status(root) != "200" || hasEnded(root, "nginx") {
			sites = append(sites, b.site)
		}
	}
	return sites
}

// Starts returns how often a service of a node has started.
func (c *Cluster) Starts(ip, name string) int {
	d, _ := daemonOn(c.disk.path(ip), name)
	starts, _ := os.ReadFile(c.disk.path(ip) + d.file(startsFile)) // A service without the file has never started.
	return len(starts)
}
