//go:build full

package systemd

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/machine/baseline"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// This file checks which requests a host sends to itself. The hosts have neither curl nor openssl.

// glance returns what the login user finds of the sites on web1.
func (s site) glance(ignore ...string) (answers []string, foreseen baseline.Check) {
	s.t.Helper()
	command := baseline.GlanceCommand(baseline.AllSites(ignore, nil)...)
	const asUser = `cd /; export http_proxy=http://127.0.0.1:81 https_proxy=http://127.0.0.1:81; runuser -u ` + hostbed.User + ` -- "$@"`
	look := baseline.Read([]byte(s.web1.Run(asUser, command...)))
	for _, one := range look.Services().Sites {
		answers = append(answers, fmt.Sprintf("%s %q %s %d %d", baseline.Plain(one.Name), one.Host, one.Address, one.Port, one.Status))
	}
	return answers, look.Precheck(baseline.Rules{Ignore: ignore})
}

func (s site) equal(got []string, want ...string) {
	s.t.Helper()
	if !slices.Equal(got, want) {
		s.t.Errorf("found\n%s\nand should find\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestWhichSitesAreAsked(t *testing.T) {
	sweep.Nightly(t)
	whichSitesAreAsked(t, suite)
}

func TestWhichSitesAreAskedOnDebian13(t *testing.T) {
	sweep.Nightly(t)
	whichSitesAreAsked(t, debian13)
}

func whichSitesAreAsked(t *testing.T, release string) {
	s := newSiteWith(t, hostbot.Options{Hosts: 1, Cluster: brief, Systemd: release})
	answers, _ := s.glance()
	s.equal(answers, `default "" 127.0.0.1 80 200`)

	// Port 81 and the address 127.0.0.9 stand for other machines.
	s.web1.Write("/etc/ssl/shop.pem", selfSigned(t))
	s.web1.Write("/etc/apt/apt.conf.d/proxy", `Acquire::https::Proxy::shop.example.com "DIRECT";`)
	s.web1.Write("/etc/nginx/private.conf", "server_name Shop.Example.com # old.example.com\n 'www.shop.example.com';")
	s.web1.Run("chmod 600 /etc/nginx/private.conf; echo 127.0.0.9 shop.example.com >>/etc/hosts; ip address add 192.0.2.1/32 dev lo")
	withNginx(s.web1,
		"server { listen 81; listen 127.0.0.9:80; listen 127.0.0.9:443 ssl; "+nginxTLS+" access_log /var/log/strayed; }",
		"server { listen 127.0.0.1:80; stub_status; }",
		"server { listen 80; listen 443 ssl; include private.conf; "+nginxTLS+" return 302 http://127.0.0.1:81/; }",
		`server { listen 80 default_server; server_name _ *.example.org "$(touch /tmp/run)" "x@127.0.0.1:81/"; return 444; }`,
		"server { listen 192.0.2.1; server_name here.example.com; return 204; }",
		"server { listen 192.0.2.2; server_name floating.example.com; }",
		"server { listen 443 ssl; server_name 127.0.0.9; "+nginxTLS+" return 500; }",
		"server { listen 443 ssl; server_name closed.example.com; ssl_reject_handshake on; }")
	answers, foreseen := s.glance()
	s.equal(answers,
		`shop.example.com "shop.example.com" 127.0.0.1 443 302`,
		`127.0.0.9 "127.0.0.9" 127.0.0.1 443 500`,
		fmt.Sprint(`closed.example.com "closed.example.com" 127.0.0.1 443 `, baseline.Closed),
		`www.shop.example.com "www.shop.example.com" 127.0.0.1 443 302`,
		`shop.example.com "shop.example.com" 127.0.0.2 80 302`,
		`here.example.com "here.example.com" 192.0.2.1 80 204`,
		fmt.Sprint(`floating.example.com "floating.example.com" 192.0.2.2 80 `, baseline.Away),
		`www.shop.example.com "www.shop.example.com" 127.0.0.2 80 302`,
		fmt.Sprint(`default "" 127.0.0.2 80 `, baseline.Closed))
	s.equal(foreseen.UnaskedSites, "closed.example.com.site", "floating.example.com.site", "*.example.org.site", "$(touch??tmp?run).site",
		"x?127.0.0.1?81?.site")
	s.web1.Run("test ! -e /tmp/run; test ! -s /var/log/strayed")
	s.web1.Run("install -D /etc/ssl/shop.pem /usr/share/ca-certificates/mozilla/ISRG_Root_X1.crt")
	answers, _ = s.glance("shop.example.com", "80", "clo*.com")
	s.equal(answers, `127.0.0.9 "127.0.0.9" 127.0.0.1 443 500`)
	s.says(s.Request(s.Ask("restart nginx")).Text(), "asks 3 sites", "The sites closed.example.com, .* can't be asked on web1",
		"The site 127.0.0.9 can't be compared")

	withNginx(s.web1, "limit_req_zone $binary_remote_addr zone=all:1m rate=1r/s; limit_req zone=all; root /var/www/html;",
		"index index.nginx-debian.html; server { server_name a.example b.example; }")
	answers, _ = s.glance()
	s.equal(answers, `a.example "a.example" 127.0.0.1 80 200`, `b.example "b.example" 127.0.0.1 80 200`)

	// One after the other, these requests would outlast the script's own limit, and it would print none.
	withNginx(s.web1, "server { listen 80; listen 443 ssl; "+nginxTLS+" server_name "+s.web1.Run("seq -f n%g.example 21")+"; }")
	s.web1.Run("pkill -STOP nginx")
	answers, foreseen = s.glance()
	s.web1.Run("pkill -CONT nginx; ! pgrep -x 'perl|https'")
	if hanging := strings.Count(strings.Join(answers, "\n"), fmt.Sprint(" ", baseline.Hangs)); hanging != 40 || len(foreseen.UnaskedSites) != 21 {
		t.Errorf("the answers are %q, and the unasked sites %q", answers, foreseen.UnaskedSites)
	}
}
