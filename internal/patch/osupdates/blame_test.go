package osupdates

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/machine"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
)

// checkPackages compares a list of packages with some names, in any order.
func checkPackages(t *testing.T, what string, got []string, want string) {
	t.Helper()
	if sorted := strings.Join(slices.Sorted(slices.Values(got)), " "); sorted != want {
		t.Errorf("%s: got %q, want %q", what, sorted, want)
	}
}

func TestWhichPackagesAFailedInstallationBlames(t *testing.T) {
	planned := []changelog.Package{{Name: "shop", Old: "1", New: "2"}, {Name: "libcart:i386", Old: "1", New: "2"}}
	const (
		scriptFailed = "dpkg: error processing package shop (--configure):\n installed shop package post-installation script failed\n"
		notUnpacked  = "dpkg: error processing archive /var/cache/apt/archives/libcart_2_i386.deb (--unpack):\n trying to overwrite '/x'\n"
		dependsOnIt  = "dpkg: error processing package shop (--configure):\n dependency problems - leaving unconfigured\n"
		diskIsFull   = "dpkg: error processing package shop (--configure):\n failed to write: No space left on device\n"
	)
	old := apt.Installed{Version: "1", State: "installed"}
	updated := apt.Installed{Version: "2", State: "installed"}
	unfinished := apt.Installed{Version: "2", State: "unpacked"}

	for _, tt := range []struct {
		name, output    string
		shop, library   apt.Installed
		owners, refused string
	}{
		{"all went well", "", updated, updated, "", ""},
		{"a script failed", scriptFailed, unfinished, unfinished, "shop", ""},
		{"dpkg refused a package", notUnpacked, updated, old, "libcart:i386", "libcart:i386"},
		{"another one waits for the refused package", notUnpacked + dependsOnIt, unfinished, old, "libcart:i386 shop", "libcart:i386"},
		{"no error names a package", "Killed\n", updated, unfinished, "libcart:i386", ""},
		{"a full disk is no fault of a package", diskIsFull, old, updated, "", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			after := apt.Output{Described: true, Installed: map[string]apt.Installed{"shop": tt.shop, "libcart:i386": tt.library}}
			var blame machine.Blame

			blameByDpkg(&blame, planned, model.Result{Output: []byte(tt.output)}, after)

			checkPackages(t, "owners", blame.Owners, tt.owners)
			checkPackages(t, "refused", blame.Refused, tt.refused)
		})
	}
}

func TestWhichPackagesALossBlames(t *testing.T) {
	const php, nginx, worker = "php8.2-fpm.service", "nginx.service", "worker.service"
	list := strings.Fields
	kept := apt.UndoFacts{
		Owners: map[string][]string{php: list("php-fpm"), nginx: list("nginx"), worker: list("worker"),
			"docker.service": list("docker.io")},
		Loaded:     map[string][]string{php: list("libssl3 php-gd php-redis"), nginx: list("libssl3"), worker: list("libyaml")},
		Extensions: map[string][]string{php: list("php-gd php-redis")},
	}
	service := func(name string) func(serviceBlamer) { return func(host serviceBlamer) { host.blameFirst(name, name) } }
	site := func(isGuess bool, behind ...string) func(serviceBlamer) {
		return func(host serviceBlamer) { host.blameSite("shop.example.site", nginx, behind, isGuess) }
	}
	const known, guessed = false, true

	for _, tt := range []struct {
		name                                string
		lose                                func(serviceBlamer)
		owners, extensions, servers, loaded string
	}{
		{"a service", service(worker), "worker", "", "", "libyaml"},
		{"an extension from the service's own source is none", service(php), "php-fpm", "php-redis", "", "libssl3 php-gd php-redis"},
		{"a container needs only Docker and its runtime", service("db.container"), "docker.io runc", "", "", ""},
		{"a site with nothing behind it", site(known), "nginx", "", "", "libssl3"},
		{"the service behind a site comes before the web server", site(known, worker), "worker", "", "nginx", "libssl3 libyaml nginx"},
		{"a guessed service comes after it", site(guessed, worker), "nginx", "", "", "libssl3 libyaml worker"},
		{"unless that is PHP", site(guessed, php), "php-fpm", "php-redis", "nginx", "libssl3 nginx php-gd php-redis"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			blame := machine.Blame{Kept: list("cron runc"), Sources: map[string]string{"php-fpm": "php", "php-gd": "php"},
				Uses: map[string][]string{}}

			tt.lose(serviceBlamer{blame: &blame, kept: kept})

			checkPackages(t, "owners", blame.Owners, tt.owners)
			checkPackages(t, "extensions", blame.Extensions, tt.extensions)
			checkPackages(t, "servers", blame.Servers, tt.servers)
			checkPackages(t, "loaded", blame.Loaded, tt.loaded)
		})
	}
}
