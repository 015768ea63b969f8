//go:build full

package systemd

import (
	"fmt"
	"strings"
	"testing"

	"alsbot/internal/machine/baseline"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// This file has the sites with a service behind them.

// answering returns a version of a package whose service answers with a status on a port, for some seconds after each start with 200.
func answering(name, version string, port, status, seconds int) hostbed.Package {
	p := app(name, version, "exec python3 /usr/lib/shop/app.py")
	p.Contents["/usr/lib/"+name+"/app.py"] = fmt.Sprintf(`import http.server as h, time
until = time.time() + %d
class App(h.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if time.time() < until else %d)
        self.end_headers()
h.ThreadingHTTPServer(("127.0.0.1", %d), App).serve_forever()
`, seconds, status, port)
	return p
}

func proxyTo(name string, port int) string {
	return fmt.Sprintf("server { server_name %s.example.com; location / { proxy_pass http://127.0.0.1:%d; } }", name, port)
}

func TestSitesThatTurnTo4xxStopTheRollAtTheFirstHost(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 2, brief)
	s.Install(answering("blog", "1", 8000, 200, 0), answering("wiki", "1", 8001, 200, 0))
	s.awaitPort("8000")
	s.awaitPort("8001")
	for _, host := range s.Nodes {
		withNginx(host, proxyTo("blog", 8000), proxyTo("wiki", 8001))
	}
	s.Publish(hostbed.Security, answering("blog", "2", 8000, 421, 0), answering("wiki", "2", 8001, 404, 0))
	id := s.fails("os patch", "blog.example.com answers 421 on web1, and answered 200 before", "wiki.example.com")
	s.have("blog", "2", "1")
	s.says(s.firstOffer(s.Ask("status")), "^os undo "+id+" blog wiki ")
	s.says(s.patch(s.firstOffer(id)), "the sites blog.example.com, wiki.example.com work again")
}

func TestAFaultThatARestartHidesReachesOneHost(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 2, "roll: {observe: 15s}\n"+undoing)
	s.Install(answering("blog", "1", 8000, 200, 0))
	s.awaitPort("8000")
	for _, host := range s.Nodes {
		withNginx(host, proxyTo("blog", 8000))
	}
	s.Publish(hostbed.Security, answering("blog", "2", 8000, 500, 12))
	id := s.request("os patch")
	s.outcome(id, "blog 2 broke blog.example.com on web1, and was undone")
	s.says(s.End(id).Verdict.Summary, "Tried one restart of blog on web1")
	s.have("blog", "1", "1")
}

func TestASiteThatWasUnsteadyFailsNoRoll(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 1, brief+undoing)
	s.Install(cycling("1", "200, 200, 500, 500, 500, 500"))
	s.awaitPort("8000")
	withNginx(s.web1, proxyTo("blog", 8000))
	for _, version := range []string{"2", "3", "4"} {
		s.publishDoing(version, "systemctl restart blog")
		s.patch("os patch")
	}
}

// backends returns what the host says is behind each of its sites, and what alsbot would restart.
func (s site) backends() string {
	s.t.Helper()
	command := baseline.PrecheckCommand(baseline.AllSites(nil, nil)...)
	look := baseline.Read([]byte(s.web1.Run(`"$@"`, command...)))
	var sites []baseline.Loss
	for _, name := range look.Services().Sites.Names() {
		sites = append(sites, baseline.Loss{Name: name})
	}
	return strings.NewReplacer(".service", "", ".site", "").Replace(fmt.Sprint(look.Backends(sites), look.Restartable(baseline.Rules{}, nil)))
}

func TestWhichServiceIsBehindASite(t *testing.T) {
	sweep.Nightly(t)
	s := newWeb(t, hostbot.Options{Hosts: 1, Cluster: brief})
	s.Install(answering("blog", "1", 8000, 200, 0), answering("wiki", "1", 8001, 200, 0))
	s.awaitPort("8000")
	s.awaitPort("8001")
	withNginx(s.web1,
		"upstream one { server 127.0.0.1:8000; server 127.0.0.1:8001 backup; } upstream two { server localhost:8000; server [::1]:8001; }",
		"server { server_name a; "+nginxPHP+" location /api { proxy_pass http://127.0.0.1:8001; } }",
		"server { server_name b; location / { try_files $uri @app; } location @app { proxy_pass http://one; } }",
		"server { server_name c; location / { proxy_pass http://two/; } }",
		"server { server_name d; set $to 127.0.0.1:8000; location / { proxy_pass http://$to; } }",
		"server { server_name e; location ~ ^/(api|ws)/ { proxy_pass http://one; } location /.well-known/x { proxy_pass http://one; } }",
		"server { server_name f; location / { proxy_pass http://192.0.2.1:8000; } }",
		"server { server_name g; location / { proxy_pass http://127.0.0.1:8080$request_uri; } }",
		"server { server_name h; location ~* \\.(png|jpe?g)$ { proxy_pass http://one; } }",
		"server { server_name i; error_page 404 502 = @sorry; location @sorry { proxy_pass http://one; } }",
		"server { server_name j; location @app { proxy_pass http://one; } location / { error_page 418 = @app; return 418; } }",
		"server { listen 8080; "+nginxPHP+" }")
	s.equal([]string{s.backends()},
		"map[a:[php8.2-fpm] b:[blog] c:[blog wiki] d:[blog nginx php8.2-fpm wiki] e:[] f:[] g:[php8.2-fpm] h:[] i:[] j:[blog]] [blog php8.2-fpm]")

	s.Install(answering("tomcat", "1", 8009, 200, 0))
	s.awaitPort("8009")
	s.web1.Run("a2enmod -q proxy_ajp proxy_balancer lbmethod_byrequests")
	withApache(s.web1, virtualHost(80, "a", apachePHP),
		virtualHost(80, "b", "ProxyPass /static !\nProxyPass /api http://127.0.0.1:8001/\nProxyPass / http://127.0.0.1:8000/"),
		virtualHost(80, "c", "<Proxy balancer://p>\nBalancerMember http://127.0.0.1:8001\n</Proxy>\n<Location />\nProxyPass balancer://p/\n</Location>"),
		virtualHost(80, "d", "RewriteEngine on\nRewriteRule ^/(.*) http://localhost:8000/$1 [P,L]"),
		virtualHost(80, "e", "ProxyPassMatch ^/(.*\\.png)$ http://127.0.0.1:8001/$1"),
		virtualHost(80, "f", "ProxyPass / ajp://localhost/\nProxyTimeout 1"))
	s.equal([]string{s.backends()}, "map[a:[php8.2-fpm] b:[blog] c:[wiki] d:[blog] e:[] f:[tomcat]] [blog php8.2-fpm wiki]")
}

// Django mails its admins about each request for a name that it doesn't know.
func TestAServerWithANameGetsNoRequestWithoutOne(t *testing.T) {
	s := newPlainSite(t, 1, brief)
	for _, names := range []string{"shop.example.com", "*.example.com"} {
		withNginx(s.web1, "log_format hosts $http_host; server { server_name "+names+"; access_log /var/log/hosts hosts; return 204; }")
		s.ask("status")
	}
	s.holds("/var/log/hosts", "shop.example.com")
}

func TestCheckNamesAWebServerWhoseSitesItCannotRead(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 2, brief)
	s.web1.Write("/etc/haproxy/haproxy.cfg", "defaults\n mode http\nfrontend all\n bind :80\n http-request return status 200\n")
	s.web1.Run("systemctl disable --now nginx; systemctl enable --now haproxy")
	check := func() string {
		said, _ := s.Command("check", "--connect").CombinedOutput() // The text says what is wrong.
		return string(said)
	}
	said := check()
	s.says(said, "knows no names of the sites behind haproxy on web1")
	_, line, _ := strings.Cut(said, "with the name of a site: ")
	line, _, _ = strings.Cut(strings.ReplaceAll(line, "`", ""), "\n")
	s.Reconfigure(hostbot.Options{Hosts: 2, Cluster: "roll: {healthy: [" + strings.Replace(line, "https:", "http:", 1) + "]}"})
	if said := check(); strings.Contains(said, "knows no names") {
		t.Errorf("the advice doesn't end the warning: %s", said)
	}
	s.green(s.ask("status"))
}
