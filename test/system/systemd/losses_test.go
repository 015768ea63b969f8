//go:build full

package systemd

import (
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// This file has changes that look like losses and are none, and the siblings of the faults in clients_test.go.

// Each address belongs to one end of a pair of links whose other end is the host's too.
func TestChangesOfEverydayLifeStopNoRoll(t *testing.T) {
	sweep.Nightly(t)
	s := newDockerSite(t, 1, brief)
	s.web1.Write("/etc/systemd/system/resolver.service", "[Service]\nExecStart=/usr/local/bin/resolver"+enabled)
	s.web1.Write("/usr/local/bin/resolver", `#!/bin/sh
		for ip in $(ip -brief address show lan0 scope global | cut -d ' ' -f 2-); do
			case $ip in *:*) busybox httpd -p "[${ip%/*}]:5300" ;; */*) busybox httpd -p "${ip%/*}:5300" ;; esac
		done
		exec sleep infinity`)
	s.web1.Run(`ip link add lan0 type veth peer name lan1; ip link set lan0 up; ip link set lan1 up
		ip address add 192.0.2.7/24 dev lan0 valid_lft 3600 preferred_lft 3600
		ip address add 2001:db8::7/64 dev lan0 valid_lft 3600 preferred_lft 3600 nodad
		systemctl enable --now resolver
		until ss -Hlnt | grep -q '192.0.2.7:5300' && ss -Hlnt | grep -q 'db8::7]:5300'; do sleep 0.1; done
		echo 1 | tee /srv/before.conf >/srv/during.conf`)
	s.contain("--name shop --restart always -v /srv/before.conf:/before.conf -v /srv/during.conf:/during.conf box sleep 1d")
	s.web1.Run("sed -i s/1/2/ /srv/before.conf")
	started := s.web1.Run("docker inspect -f {{.State.StartedAt}} shop")

	s.publishDoing("2", `sed -i s/1/2/ /srv/during.conf; ip address flush dev lan0 scope global
		ip address add 192.0.2.8/24 dev lan0 valid_lft 3600 preferred_lft 3600
		ip address add 2001:db8::8/64 dev lan0 valid_lft 3600 preferred_lft 3600 nodad; systemctl restart resolver`)
	s.green(s.patch("os patch"))
	if s.web1.Run("docker inspect -f {{.State.StartedAt}} shop") != started {
		t.Error("the container was restarted")
	}
}

func TestAContainerSeesADirectoryThatWasMadeAnew(t *testing.T) {
	sweep.Nightly(t)
	s := newDockerSite(t, 1, brief)
	s.web1.Run("mkdir -p /run/sockets /srv/all/media; echo 'media /srv/all/media tmpfs defaults 0 0' >>/etc/fstab; mount /srv/all/media")
	s.contain("--name shop --restart always -v /run/sockets:/sockets box sleep 1d", "--name player --restart always -v /srv/all:/all box sleep 1d")
	s.publishDoing("2", "rm -r /run/sockets; mkdir /run/sockets; umount /srv/all/media; mount /srv/all/media; touch /run/sockets/new /srv/all/media/new")

	s.green(s.patch("os patch"), "Restarted the container player and the container shop on web1, which had a stale mount")
	s.web1.Run("docker exec shop test -e /sockets/new; docker exec player test -e /all/media/new")
}

func TestWhichRedirectsAreFollowed(t *testing.T) {
	sweep.Nightly(t)
	s := newWeb(t, hostbot.Options{Hosts: 1, Cluster: brief})
	redirect := func(name, to string) string {
		return "server { listen 80; server_name " + name + "; absolute_redirect off; location = / { return 302 " + to + "; } location / { return 500; } }"
	}
	withNginx(s.web1, "log_format asked $host$request_uri; access_log /var/log/asked asked;",
		redirect("absolute", "http://absolute/login"), redirect("relative", "login?token=hunter2secret"),
		redirect("other-site", "https://shop/a%20b"), redirect("other-machine", "https://sso.example.org/login"),
		redirect("other-port", "http://other-port:8080/login"), redirect("no-tls", "https://no-tls/login"),
		redirect("user", "http://user@shop/login"),
		"server { listen 80; server_name circle; return 302 /again; }",
		"server { listen 443 ssl; server_name shop; "+nginxTLS+" location = / { return 302 '/a%20b'; } location = '/a b' { return 302 /c/; }",
		"  location /c/ { return 501; } }")

	answers, _ := s.glance()
	var statuses []string
	for _, answer := range answers {
		words := strings.Fields(answer)
		statuses = append(statuses, words[0]+" "+words[4])
	}
	s.equal(statuses, "shop 501", "absolute 500", "relative 500", "other-site 501", "other-machine 302", "other-port 302", "no-tls 302",
		"user 302", "circle 302")

	if count := s.web1.Run("grep -c ^circle /var/log/asked"); count != "6" {
		t.Errorf("the circle got %s requests", count)
	}
}

// cycling returns a version of the package blog, whose site gives some statuses over and over.
func cycling(version, statuses string) hostbed.Package {
	p := answering("blog", version, 8000, 200, 0)
	p.Contents["/usr/lib/blog/app.py"] = "import itertools\nanswers = itertools.cycle([" + statuses + "])\n" +
		strings.Replace(p.Contents["/usr/lib/blog/app.py"], "200 if time.time() < until else 200", "next(answers)", 1)
	return p
}

func TestOnlyASiteThatHasBecomeUnsteadyStopsTheRoll(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 2, brief)
	s.Install(cycling("1", "200, 200, 200, 500"))
	s.awaitPort("8000")
	for _, host := range s.Nodes {
		withNginx(host, proxyTo("blog", 8000))
	}

	for _, version := range []string{"2", "3"} {
		s.Publish(hostbed.Security, cycling(version, "200, 200, 200, 500"))
		s.patch("os patch")
	}

	s.Publish(hostbed.Security, cycling("4", "200"))
	s.patch("os patch")
	s.Publish(hostbed.Security, cycling("5", "200, 200, 200, 200, 500"))
	id := s.fails("os patch", "blog.example.com fails some of its requests on web1", "web2 is untouched")
	s.have("blog", "5", "4")
	s.says(s.patch(s.firstOffer(id)), "Put blog 4 back")
}

func TestAQuestionAboutACVEReadsFreshLists(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 1, brief)
	first := hostbed.Entry("parser", "1", hostbed.Main, 30, "New release.")
	s.Install(hostbed.Package{Name: "parser", Version: "1", Changelog: first})
	s.ask("os status")

	s.Publish(hostbed.Security, hostbed.Package{Name: "parser", Version: "2",
		Changelog: hostbed.Entry("parser", "2", hostbed.Security, 0, "Fix CVE-2027-1234.") + first})
	s.warns(s.ask("os status CVE-2027-1234"), "waiting")
}

// A second cluster of the same version stands for the new one. The steps are those that pg_upgradecluster leaves behind.
func TestAnUpgradedClusterOfPostgreSQLIsNoProblem(t *testing.T) {
	sweep.Nightly(t)
	s := newServers(t, 1, brief)
	s.web1.Write("/etc/systemd/system/tunnel@.service", "[Service]\nExecStart=python3 -m http.server 8000"+enabled)
	s.web1.Run("systemctl start tunnel@office")
	s.awaitPort("8000")
	s.green(s.ask("status"))

	s.web1.Run("pg_upgradecluster -v 15 15 main --rename new; pg_dropcluster 15 main")
	s.web1.Try("systemctl reboot") // The reboot may end this command.
	s.Await("the reboot", func() bool { return len(s.Reboots()) == 1 && s.web1.Up() })

	id := s.Ask("status")
	text := s.ends(id, runs.Succeeded)
	s.warns(text, "tunnel@office")
	if strings.Contains(text, "15-main") {
		t.Errorf("the old cluster is a problem:\n%s", text)
	}

	s.patch(s.firstOffer(id))
	s.green(s.ask("status"))
}
