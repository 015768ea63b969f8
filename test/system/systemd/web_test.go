//go:build full

package systemd

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// This file has the hosts for the tests of sites. They serve a shop in PHP, with nginx or Apache.

// The shop needs the extension in the package php-cart.
const shopInPHP = `<?php if (!function_exists("easter_days")) { throw new Error("no cart at mysql://shop:hunter2secret@db/shop"); } echo "ok";`

const (
	nginxPHP = "root /srv/www; location / { include fastcgi_params; fastcgi_param SCRIPT_FILENAME /srv/www/index.php; " +
		"fastcgi_pass unix:/run/php/php-fpm.sock; }"
	nginxTLS  = "ssl_certificate /etc/ssl/shop.pem; ssl_certificate_key /etc/ssl/shop.pem;"
	apachePHP = "DocumentRoot /srv/www\n<Directory /srv/www>\nRequire all granted\n" +
		"<Files index.php>\nSetHandler \"proxy:unix:/run/php/php-fpm.sock|fcgi://localhost\"\n</Files>\n</Directory>\n"
	apacheTLS = "SSLEngine on\nSSLCertificateFile /etc/ssl/shop.pem\n"
)

// newWeb starts hosts with PHP-FPM, the shop's files and a self-signed certificate. Their web servers don't know the shop yet.
func newWeb(t *testing.T, o hostbot.Options) site {
	t.Helper()
	o.Containers, o.Systemd = true, suite
	s := newSiteWith(t, o)
	s.Install(s.Cart("1", true))
	for _, host := range s.Nodes {
		host.Run(`systemctl disable --now docker.socket docker containerd postgresql rpcbind.socket rpcbind; mkdir /srv/www`)
		host.Write("/srv/www/index.php", shopInPHP)
		host.Write("/etc/ssl/shop.pem", selfSigned(t))
	}
	s.onEach(`cd /etc/php/*/fpm/conf.d; rm ./*; echo extension=/usr/lib/cart.so >cart.ini; systemctl enable --now php8.2-fpm`)
	return s
}

// selfSigned returns a certificate with its key.
func selfSigned(t *testing.T) string {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "other.example.org"}, NotAfter: time.Now().AddDate(1, 0, 0)}
	certificate, unsigned := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	private, unwritten := x509.MarshalPKCS8PrivateKey(key)
	if err := errors.Join(err, unsigned, unwritten); err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})) +
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}))
}

// withNginx replaces the sites of a host's nginx.
func withNginx(host *hostbed.Node, lines ...string) {
	host.Write("/etc/nginx/sites-available/default", strings.Join(lines, "\n"))
	host.Run("nginx -t; systemctl reset-failed nginx; systemctl restart nginx")
}

// withApache lets Apache take the place of nginx.
func withApache(host *hostbed.Node, lines ...string) {
	host.Write("/etc/apache2/sites-available/000-default.conf", strings.Join(lines, "\n"))
	host.Run(`systemctl disable --now nginx; a2enmod -q ssl proxy_fcgi proxy_http rewrite; apache2ctl -t; systemctl enable --now apache2`)
}

func virtualHost(port int, name, lines string) string {
	return fmt.Sprintf("<VirtualHost *:%d>\nServerName %s\n%s\n</VirtualHost>", port, name, lines)
}

// shopBehindRedirect serves the shop only with TLS and by its name.
var shopBehindRedirect = []string{
	"server { listen 80 default_server; listen 443 ssl default_server; ssl_reject_handshake on; return 444; }",
	"server { listen 80; server_name shop.example.com; return 301 https://$host/; }",
	"server { listen 443 ssl; server_name shop.example.com; " + nginxTLS + " if (-f /var/maintenance) { return 503; } " + nginxPHP + " }",
}

// maintenance has the keys of a cluster whose drain puts up a page of maintenance.
const maintenance = `roll:
  drain: [{name: put up the page, run: [sudo, touch, /var/maintenance]}]
  undrain: [{name: take down the page, run: [sudo, rm, -f, /var/maintenance]}]
`

func statusOf(host *hostbed.Node, url string) string {
	status, _ := host.Try(`curl -ks -m 20 -o /dev/null -w '%{http_code}' --connect-to ::127.0.0.1: "$1"`, url) // It prints 000 without an answer.
	return status
}

// shopAnswers checks the status of the shop on each host.
func (s site) shopAnswers(statuses ...string) {
	s.t.Helper()
	for i, want := range statuses {
		if got := statusOf(s.Nodes[i], "https://shop.example.com/"); got != want {
			s.t.Errorf("the shop answers %s on %s, and should answer %s", got, s.Nodes[i].Name, want)
		}
	}
}
