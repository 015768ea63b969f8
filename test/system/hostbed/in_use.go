package hostbed

import (
	_ "embed"
	"encoding/base64"
	"strings"
	"testing"
)

var (
	//go:embed in_use.packages
	inUsePackages string
	//go:embed in_use.sh
	inUseScript string
)

// The sites of a server in use.
const (
	Shop = "shop.example.com"
	App  = "app.example.com"
)

// NewInUse is NewSystemd for web and mail servers with Debian 12. They run nginx, PHP-FPM, MariaDB, PostgreSQL, Redis, Postfix,
// Dovecot, fail2ban and rsyslog. Shop needs the extension of PHP in Cart, and App never reconnects to its database.
func NewInUse(t testing.TB, names ...string) *Bed {
	t.Helper()
	b := newSystemd(t, "in-use", "bookworm", systemdPackages+inUsePackages, names)
	b.Install(b.Cart("1", true))
	for _, n := range b.Nodes {
		n.Run(inUseScript)
	}
	return b
}

func inUseRoot(t testing.TB) string {
	t.Helper()
	return debianRoot(t, "in-use", "bookworm", strings.Fields(systemdPackages+inUsePackages))
}

// Cart returns a version of the package php-cart, whose only file is an extension that PHP loads or refuses.
func (b *Bed) Cart(version string, loads bool) Package {
	b.t.Helper()
	file := "/usr/lib/*-linux-gnu/libuuid.so.1"
	if loads {
		file = "/usr/lib/php/*/calendar.so"
	}
	content, err := base64.StdEncoding.DecodeString(b.Nodes[0].Run("base64 " + file))
	must(b.t, err)
	return Package{Name: "php-cart", Version: version, Contents: map[string]string{"/usr/lib/cart.so": string(content)}}
}

// Working returns the services that run on a node with systemd, and those of Shop and App that answer with a status below 400.
func (n *Node) Working() []string {
	n.bed.t.Helper()
	return strings.Fields(n.Run(`systemctl list-units --plain --no-legend --type=service --state=running | awk '$1 !~ /^user@/ { print $1 }'
		for site; do curl -fs -m 20 -o /dev/null -H "Host: $site" http://127.0.0.1/ && echo "$site"; done; true`, Shop, App))
}
