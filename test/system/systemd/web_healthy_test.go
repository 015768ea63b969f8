//go:build full

package systemd

import (
	"fmt"
	"slices"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbot"
)

const apacheMaintenance = "RewriteEngine on\nRewriteCond /var/maintenance -f\nRewriteRule ^ - [R=503]\n"

// slowApp listens at once, and answers 503 until it has run for the seconds in /etc/warmup.
const slowApp = `import http.server as h, time
ready = time.time() + int(open("/etc/warmup").read())
class App(h.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if time.time() > ready else 503)
        self.end_headers()
h.ThreadingHTTPServer(("127.0.0.1", 8000), App).serve_forever()
`

// Every other roll reboots, and the rest restart the web servers, PHP and the app. web1 has nginx, and web2 has Apache.
// Each is a proxy for the app of the other. That of web2 needs two minutes, and only the proxy shows when it is ready.
func TestHealthySitesRaiseNoAlarm(t *testing.T) {
	sweep.Nightly(t)
	s := newWeb(t, hostbot.Options{Hosts: 2, Cluster: maintenance + undoing, Config: "watch: {every: 1m}"})
	s.furnishHealthySites()
	s.green(s.ask("status"))
	for i := range *healthyRolls {
		if version := fmt.Sprint(i + 2); i%2 == 0 {
			s.publishRebooting(version)
		} else {
			s.publishDoing(version, "systemctl try-restart nginx apache2 php8.2-fpm app")
		}
		id := s.request("os patch", "asks 7 sites", "The site private.example.com can't be asked on web2")
		s.green(s.ends(id, runs.Succeeded))
		if status := statusOf(s.web1, "http://proxy.example.com/"); status != "200" {
			t.Errorf("roll %d has ended while the proxy answers %s", i+1, status)
		}
		if warnings := s.End(id).Plan.Warnings(); len(warnings) > 0 {
			t.Errorf("roll %d has the warnings %v", i+1, warnings)
		}
		s.green(s.ask("status"))
	}
	if reboots := len(s.Reboots()); reboots != (*healthyRolls+1)/2*len(s.Nodes) {
		t.Errorf("there were %d reboots", reboots)
	}
	if alerts := s.alerts(); len(alerts) > 0 {
		t.Errorf("there were alerts: %q", alerts)
	}
}

func (s site) furnishHealthySites() {
	s.t.Helper()
	web2 := s.Nodes[1]
	for i, host := range s.Nodes {
		host.Write("/srv/app.py", slowApp)
		host.Write("/etc/systemd/system/app.service", "[Service]\nExecStart=/usr/bin/python3 /srv/app.py"+enabled)
		host.Run("echo 0 >/etc/warmup; systemctl enable --now app")
		host.Link("127.0.0.1:9000", s.Nodes[1-i], "127.0.0.1:8000")
	}
	s.awaitPort("8000")
	s.web1.Run("echo 10 >/etc/warmup")
	web2.Run("echo 120 >/etc/warmup")
	withNginx(s.web1, append(slices.Clone(shopBehindRedirect),
		"limit_req_zone $binary_remote_addr zone=second:1m rate=1r/s;",
		"server { server_name limited.example.com busy.example.com; limit_req zone=second; "+nginxPHP+" }",
		"server { server_name api.example.com; limit_req zone=second; limit_req_status 429; "+nginxPHP+" }",
		"server { listen 443 ssl; server_name private.example.com; "+nginxTLS+" ssl_client_certificate /etc/ssl/shop.pem; ssl_verify_client on; }",
		"server { server_name app.example.com; location / { proxy_pass http://127.0.0.1:8000; } }",
		"server { server_name proxy.example.com; location / { proxy_pass http://127.0.0.1:9000; } }")...)
	withApache(web2,
		virtualHost(80, "shop.example.com", "Redirect permanent / https://shop.example.com/"),
		virtualHost(443, "shop.example.com", apacheTLS+apacheMaintenance+apachePHP),
		virtualHost(443, "private.example.com", apacheTLS+"SSLCACertificateFile /etc/ssl/shop.pem\nSSLVerifyClient require"),
		virtualHost(80, "proxy.example.com", "ProxyPass / http://127.0.0.1:9000/"))
}
