//go:build full

package systemd

import "testing"

func TestAServiceThatFailsBetweenRollsIsAWarning(t *testing.T) {
	s := newPlainSite(t, 1, brief)
	s.web1.Run(`systemd-run --wait --unit job false || true
		mkdir /srv/small; mount -t tmpfs -o size=1m small /srv/small; head -c 1m /dev/zero >/srv/small/all`)
	s.green(s.ask("status"), "job is a failed unit", "/srv/small is 100 % full")
	const crash = "systemctl kill --signal KILL nginx; until systemctl -q is-failed nginx; do sleep 0.1; done"

	s.web1.Run(crash)
	s.warns(s.ask("status"), "nginx failed on web1", "logs nginx --node web1")
	s.says(s.Shown(s.Ask("daily"), "Daily report"), "@web: nginx failed on web1")
	s.green(s.patch("restart nginx"))
	s.green(s.ask("status"))

	s.web1.Run("systemctl stop nginx")
	s.green(s.ask("status"))
	s.web1.Run("systemctl start nginx; " + crash)
	s.warns(s.ask("status"), "nginx failed on web1")
	s.ignore("nginx")
	s.green(s.ask("status"))
}
