package node

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"
)

// This file has the site of a plain host. The real perl would send its requests to the machine on which the simulator runs.

// SiteName is the name of the site that nginx serves on port 80.
const SiteName = "shop.example.com"

// siteStatus returns what the site answers while nginx runs.
func siteStatus(root string, f faults) string {
	return cmp.Or(f.value("site"), harmsOfVersions(root)["site"], "200")
}

// perl stands in for the two programs that ask a host's sites, and that read their error log. The real perl runs any other.
func (t *tool) perl() int {
	if len(t.args) < 2 || t.args[0] != "-" {
		return t.fail(127, "perl: %s", syscall.Exec("/usr/bin/perl", append([]string{"perl"}, t.confinedPerl()...), t.inner()))
	}
	_, _ = io.Copy(io.Discard, os.Stdin) // The input is the program.
	status := siteStatus(t.root, t.faults)
	if !strings.Contains(t.args[1], "=") {
		if status != "500" {
			return 1
		}
		t.say("| %s PHP Fatal error:  Uncaught Error: Class \"Cart\" not found in /srv/www/index.php:3\n", clock().Format("2006/01/02 15:04:05"))
		return 0
	}
	if isInUse(t.root) {
		for _, b := range backends() {
			t.answerFor(b.site, b.status(t.root), fmt.Sprint(b.port))
		}
	} else {
		t.answerFor(SiteName, status, "")
	}
	t.say("end\n")
	return 0
}

// answerFor prints the lines of a site, if the arguments ask for it. target is where nginx passes its requests, or "".
func (t *tool) answerFor(site, status, target string) {
	request := site + "," + site + ",127.0.0.1,80"
	switch finds := slices.Contains(t.args, "find=sites"); {
	case finds && !t.failed("nginx") && !slices.Contains(t.args, "skip="+site) && !slices.Contains(t.args, "skip=80"):
		t.say("site %s %s\nbehind %s %s\n", request, status, site, target)
	case finds, !slices.Contains(t.args, "site="+request):
	case t.failed("nginx"):
		t.say("site %s closed\n", request)
	default:
		t.say("site %s %s\n", request, status)
	}
}
