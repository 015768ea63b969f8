//go:build full

package systemd

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// This file has updates that cost a host its site, while all services run.

func TestAnExtensionOfPHPThatNoLongerLoadsStopsAtTheFirstHost(t *testing.T) {
	s := newWeb(t, hostbot.Options{Hosts: 2, Cluster: brief})
	for _, host := range s.Nodes {
		withNginx(host, shopBehindRedirect...)
	}
	s.Publish(hostbed.Security, s.Cart("2", false), s.library("2"))
	id := s.request("os patch", `and asks 1 site\. If a site fails, alsbot restarts php8.2-fpm once`)
	text := s.ends(id, runs.Failed)
	s.warns(text, "The site shop.example.com answers 500 on web1, and answered 200 before", "Uncaught Error: no cart at")
	s.shopAnswers("500", "200")
	s.warns(s.ask("status"), "web1  the site shop.example.com answers 500")
	log := s.ask(s.End(id).Next.Offers[1])
	s.says(log, "no cart at")
	if strings.Contains(text+log, "hunter2secret") {
		t.Error("a password from the log is shown")
	}

	s.says(s.patch(s.firstOffer(id)), "Put php-cart 1 back", "shop.example.com")
	s.shopAnswers("200", "200")

	// Somebody installs the same version on web2, which the run has never reached.
	s.Nodes[1].Run("apt-get -qq update; NEEDRESTART_SUSPEND=1 apt-get -qq install php-cart; systemctl restart php8.2-fpm")
	s.shopAnswers("200", "500")
	s.says(s.patch(s.firstOffer(s.Ask("status"))), "Put php-cart 1 back on web2, and the site shop.example.com works again")
	s.shopAnswers("200", "200")
	s.patch("os patch")
	s.have("php-cart", "1", "1")
	s.have("libshop", "2", "2")
}

func TestASiteThatAPageOfMaintenanceHidesIsRepairedWithoutAPerson(t *testing.T) {
	sweep.Nightly(t)
	s := newWeb(t, hostbot.Options{Hosts: 2, Cluster: maintenance + "  observe: 3s\n  pause: 1h\n" + undoing})
	for _, host := range s.Nodes {
		withApache(host, virtualHost(443, "shop.example.com", apacheTLS+apacheMaintenance+apachePHP+"ErrorLog ${APACHE_LOG_DIR}/shop.log"))
	}
	s.Publish(hostbed.Security, s.Cart("2", false), s.library("2"))
	s.outcome(s.Approve(s.Ask("os patch")), "php-cart 2 broke shop.example.com on web1, and was undone")
	s.shopAnswers("200", "200")
	s.have("php-cart", "1", "1")
	s.have("libshop", "2", "1")
	s.says(s.ask("logs shop.example.com.site --node web1"), `\d PHP Fatal error: +Uncaught Error: no cart`)

	command := baseline.NeedsCommand("shop.example.com.site")
	needs := baseline.ReadNeeds(s.web1.Run(command[2], command[4:]...))["shop.example.com.site"]
	if !slices.Contains(needs, "php-cart") || !slices.Contains(needs, "apache2") || slices.Contains(needs, "openssh-server") {
		t.Errorf("the site needs %q", needs)
	}
}

func TestAnIgnoredSiteStopsNoRoll(t *testing.T) {
	sweep.Nightly(t)
	s := newWeb(t, hostbot.Options{Hosts: 1, Cluster: brief})
	withNginx(s.web1, "server { server_name shop.example.com www.shop.example.com; "+nginxPHP+" }")
	s.Publish(hostbed.Security, s.Cart("2", false))
	id := s.fails("os patch", "Also affected: www.shop.example.com")
	s.says(s.End(id).Verdict.LastResort, "add shop.example.com .*to roll.ignore")
	for _, entry := range []string{"nginx", "80", "sites", "shop.example.com"} {
		s.ignore(entry)
		if status := s.ask("status"); strings.Contains(status, "answers 500") {
			t.Errorf("%s doesn't ignore the site", entry)
		}
	}
	s.patch("retry " + id)
}

func TestASiteInAContainerIsSeen(t *testing.T) {
	sweep.Nightly(t)
	s := newDockerSite(t, 1, brief)
	s.web1.Run("systemctl disable --now nginx; mkdir -p /srv/www/cgi-bin")
	s.web1.Write("/srv/www/cgi-bin/index.cgi", "#!/bin/sh\nread status </www/status; echo \"the status is $status\" >&2\n"+
		`printf 'HTTP/1.0 %s Said\r\n\r\n' $status`)
	s.web1.Run("echo 200 >/srv/www/status")
	s.contain("--name shop --restart always -p 80:80 -v /srv/www:/www box httpd -f -h /www")
	s.publishDoing("2", "echo 500 >/srv/www/status")
	s.fails("os patch", "The default site answers 500 on web1", "the status is 500")
}
