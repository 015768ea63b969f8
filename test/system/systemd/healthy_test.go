//go:build full

package systemd

import (
	"flag"
	"fmt"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbot"
)

var healthyRolls = flag.Int("rolls", 1, "the number of healthy rolls in a row; more than one also runs them on Debian 13")

// stack starts containers as Compose does. The app needs the database, and Docker restarts it until that answers.
const stack = `
	docker network create shop_default
	run() {
		name=$1; shift
		docker run -d --name "shop-$name-1" --network shop_default -v /srv/stack:/data --stop-timeout 1 \
			--label com.docker.compose.project=shop --label com.docker.compose.oneoff=False "$@"
	}
	run db --restart unless-stopped --health-cmd 'test -e /dev/ready' --health-interval 2s --health-start-period 20s \
		box sh -c 'rm -f /data/up; sleep 3; : >/dev/ready; : >/data/up; sleep 1d'
	run app --restart always -p 8080:80 box sh -c 'sleep 1; test -e /data/up && exec httpd -f'
	run migrate box sleep 1`

// everydayLife does what people and programs do on a host between two rolls.
const everydayLife = `
	uuidd --time; timedatectl; hostnamectl # These start services through a socket and through the bus.
	until fail2ban-client set sshd banip 192.0.2.7; do sleep 0.2; done
	docker start shop-migrate-1
	docker run -d --rm --stop-timeout 1 box sleep 40
	docker run -d --label com.gitlab.gitlab-runner.managed=true --stop-timeout 1 box sleep 40`

// Every other roll reboots, and the rest restart nginx, PostgreSQL, Docker and the shop.
func TestHealthyRollsRaiseNoAlarm(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	for _, release := range []string{suite, debian13}[:min(*healthyRolls, 2)] {
		t.Run(release, func(t *testing.T) {
			s := newDockerSiteWith(t, hostbot.Options{Hosts: 2, Cluster: asInitWrites, Systemd: release, Config: "watch: {every: 1m}"})
			s.furnishHealthyHosts()
			for i := range *healthyRolls {
				s.onEach(everydayLife)
				s.asAnn("tmux new-session -d 'python3 -m http.server --bind 127.0.0.1 $((8100 + " + fmt.Sprint(i) + "))'")
				if version := fmt.Sprint(i + 2); i%2 == 0 {
					s.publishRebooting(version)
				} else if i%4 == 1 { // This container outlives the baseline, and ends by design during the update.
					s.onEach("docker run -d -v /srv/stack:/data box sh -c 'until test -e /data/done; do sleep 1; done; rm /data/done'")
					s.publishDoing(version, "systemctl restart nginx postgresql fail2ban; touch /srv/stack/done")
				} else {
					s.publishDoing(version, "systemctl restart nginx postgresql docker")
				}
				id := s.Approve(s.Ask("os patch"))
				text := s.ends(id, runs.Succeeded)
				s.green(text)
				for _, warning := range s.End(id).Plan.Warnings() {
					if isAboutTheJob := i%4 == 1 && strings.Contains(warning.Text, "restart policy"); !isAboutTheJob {
						t.Errorf("roll %d has the warning %s", i+1, warning.Text)
					}
				}
				if strings.Contains(text, "had stopped") || strings.Contains(text, "can't be") {
					t.Errorf("roll %d has started a service, or has a gap", i+1)
				}
				const onlyOldFailures = ` +works; ancient is a failed unit(; flaky is a failed unit)?\n`
				s.says(s.ask("status"), "All 2 hosts answer", "web1"+onlyOldFailures, "web2"+onlyOldFailures)
			}
			if reboots := len(s.Reboots()); reboots != (*healthyRolls+1)/2*len(s.Nodes) {
				t.Errorf("there were %d reboots", reboots)
			}
			if alerts := s.alerts(); len(alerts) > 0 {
				t.Errorf("there were alerts: %q", alerts)
			}
		})
	}
}

func (s site) furnishHealthyHosts() {
	s.t.Helper()
	s.serve("shop")
	for _, host := range s.Nodes {
		host.Write("/etc/systemd/system/ancient.service", "[Service]\nExecStart=/bin/false"+enabled)
		host.Write("/etc/systemd/system/warmup.service", "[Service]\nExecStart=/bin/sleep 12"+enabled)
		host.Write("/etc/systemd/system/flaky.service", "[Service]\nExecStart=/bin/sh -c 'sleep 25; exit 1'\n")
		host.Write("/etc/systemd/system/flaky.timer", "[Timer]\nOnActiveSec=1\nOnUnitInactiveSec=5\nAccuracySec=1"+enabled)
		host.Write("/etc/systemd/system/idler.socket", "[Socket]\nListenStream=/run/idler.sock"+enabled)
		host.Write("/etc/systemd/system/idler.service", "[Service]\nExecStart=/bin/sleep 24\n")
		host.Write("/etc/fail2ban/jail.local", "[sshd]\nenabled = true\nbackend = systemd\n")
		host.Write("/etc/nftables.conf", firewall)
	}
	s.onEach(`systemctl enable --now ancient warmup flaky.timer idler.socket fail2ban nftables; systemctl start idler
		systemctl add-wants multi-user.target anacron.timer; systemctl start anacron.timer
		systemctl enable --now $(cd /usr/lib/systemd/system; echo php*-fpm.service)
		mkdir /srv/data; echo 'data /srv/data tmpfs defaults 0 0' >>/etc/fstab; mount /srv/data` + stack)
}
