//go:build full

package deploy_test

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"alsbot/sim/faraway"
	"alsbot/sim/sweep"
)

// withSystemd makes a system look as if systemd ran. systemctl is the real one for what only needs files. It
// notes in /tmp/calls what would start, stop or disable a service.
const withSystemd = `mkdir -p /run/systemd/system
rm -f /usr/sbin/policy-rc.d
real=$(command -v systemctl)
mv $real $real.real
cat >$real <<END
#!/bin/sh
for word; do
	case \$word in
	start | stop | restart | try-restart | disable) echo \$word >>/tmp/calls; exit ;;
	enable | is-enabled) exec $real.real --root=/ \$word alsbot.service ;;
	esac
done
END
chmod 755 $real
touch /tmp/calls`

// calls prints the calls since it ran last, and whether the service is enabled.
const calls = `cat /tmp/calls; : >/tmp/calls; find /etc/systemd/system -name alsbot.service -printf 'enabled\n'`

func TestTheDebKeepsTheServiceAsPeopleLeftIt(t *testing.T) {
	sweep.Nightly(t)
	need(t, "systemctl")
	s := start(t, filepath.Dir(built(t, "*.deb")))
	const install, remove = "dpkg --no-triggers --install /packages/*.deb", "dpkg --no-triggers --remove alsbot"
	s.run(withSystemd)
	for _, step := range []struct{ name, script, want string }{
		{"installed", install, "try-restart"},
		{"removed and installed while it is disabled", remove + "; " + install, "stop"},
		{"upgraded", "systemctl enable alsbot; " + install, "try-restart\nenabled"},
		{"removed", remove, "stop\nenabled"},
		{"installed again", install, "start\nenabled"},
		{"under a policy", `printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d; chmod 755 /usr/sbin/policy-rc.d; ` +
			install + "; " + remove + "; " + install + "; " + remove, "enabled"},
		{"purged", "dpkg --no-triggers --purge alsbot", ""},
	} {
		s.run(step.script)
		s.sees(step.name, calls, step.want)
	}
}

func TestTheRpmNeedsNoToolOfDebian(t *testing.T) {
	sweep.Nightly(t)
	need(t, "rpm", "systemctl")
	s := start(t, filepath.Dir(built(t, "*.rpm")))
	s.run(withSystemd + "\nrm /usr/bin/deb-systemd-*")
	s.run("rpm --nodeps --noplugins --upgrade /packages/*.rpm")
	s.sees("installed", calls, "try-restart")
	s.run("rpm --nodeps --noplugins --erase alsbot")
	s.sees("removed", calls, "disable")
}

// The config of docs/guide/als-and-stackato.md, pasted over the package's, starts as the unit does: in /, where alsbot can't write.
// Slack is a closed port of this host.
func TestTheConfigOfTheFirstCluster(t *testing.T) {
	sweep.Nightly(t)
	s := start(t, filepath.Dir(built(t, "*.deb")))
	config := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindStringSubmatch(read(t, "../docs/guide/als-and-stackato.md"))[1]
	config = strings.NewReplacer("-example", "-1", "10.0.0.10:22", "127.0.0.1:1").Replace(faraway.Schedules(config))
	const env = "export ALSBOT_SLACK__API_URL=http://127.0.0.1:1/ ALSBOT_ADMIN__LISTEN=127.0.0.1:0\n"
	s.run("dpkg --no-triggers --install /packages/*.deb; install -d -o alsbot /run/alsbot")
	s.run("cat >/etc/alsbot/config.yaml <<'END'\n" + config + "END")
	said := s.run(follow)
	if n := strings.Count(said, ", Europe/Berlin time"); n != strings.Count(config, "cron:") {
		t.Errorf("%d schedules run in the cluster's zone:\n%s", n, said)
	}
	s.run(env + serve)
	s.run(halt)
	s.sees("stopped", "ls /var/lib/alsbot/alsbot.db", "/var/lib/alsbot/alsbot.db")
}
