//go:build full

package systemd

import (
	"regexp"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// newDockerSite starts hosts that run Docker, and have the image "box".
func newDockerSite(t *testing.T, hosts int, keys string) site {
	t.Helper()
	return newDockerSiteWith(t, hostbot.Options{Hosts: hosts, Cluster: keys, Systemd: suite})
}

func newDockerSiteWith(t *testing.T, o hostbot.Options) site {
	t.Helper()
	o.Containers = true
	s := newSiteWith(t, o)
	s.onEach(`mkdir -p /tmp/box/bin; cd /tmp/box; cp /bin/busybox bin; for name in sh sleep httpd test rm; do ln -s busybox bin/$name; done
		tar -c . | docker import - box`)
	return s
}

// contain starts a container on each host, and returns when it has lasted for a brief observation.
func (s site) contain(arguments ...string) {
	s.t.Helper()
	for _, one := range arguments {
		s.onEach("docker run -d --stop-timeout 1 " + one)
	}
	s.web1.Run("sleep 3")
}

func (s site) runsContainer(host *hostbed.Node, name string, want bool) {
	s.t.Helper()
	if runs := host.Run(`docker inspect --format '{{.State.Status}}' "$1"`, name) == "running"; runs != want {
		s.t.Errorf("on %s, it is %t that %s runs", host.Name, runs, name)
	}
}

var alert = regexp.MustCompile(`@web( has recovered| passes| is unreachable|: )`)

// alerts returns what the periodic check has posted.
func (s site) alerts() (texts []string) {
	for _, m := range s.told() {
		if text := m.Text(); alert.MatchString(text) && !strings.Contains(text, "Daily report") {
			texts = append(texts, text)
		}
	}
	return texts
}

func TestAContainerWithoutAPolicyKeepsItsHostUp(t *testing.T) {
	sweep.Nightly(t)
	s := newDockerSite(t, 2, brief)
	s.contain("--name shop-db box sleep 1d", "--name by-unit box sleep 1d")
	for _, host := range s.Nodes {
		host.Write("/etc/systemd/system/mine.service",
			"[Unit]\nAfter=docker.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/usr/bin/docker start by-unit"+enabled)
	}
	s.onEach("systemctl enable --now mine")
	s.Install(tool("moby-engine", "1"))
	update := s.web1.Repack("docker.io", "")
	s.Publish(hostbed.Security, update, tool("moby-engine", "2"))

	const cure = "docker update --restart unless-stopped shop-db"
	finding := []string{"No restart policy would start the container shop-db again on web1 and web2", cure, "add shop-db to roll.ignore"}
	s.warns(s.ends(s.request("os patch", append(finding, "Checks services, containers")...), runs.Succeeded), finding...)
	s.rebooted()
	s.have("docker.io", update.Version, update.Version)
	s.have("moby-engine", "1", "1") // Its installation restarts Docker.
	s.says(s.ask("status"), "shop-db wouldn't come back")

	s.onEach(cure)
	s.green(s.patch("os patch"))
	s.rebooted("web1", "web2")
	s.have("moby-engine", "2", "2")
	for _, host := range s.Nodes {
		s.runsContainer(host, "shop-db", true)
		s.runsContainer(host, "by-unit", true)
	}
}

// PostgreSQL's container ends with status 0 when Docker stops it. No undo would start it.
func TestAContainerThatStopsWithDockerIsLostOnOneHost(t *testing.T) {
	sweep.Nightly(t)
	s := newDockerSite(t, 2, brief)
	s.contain(`--name shop-db box sh -c 'trap "echo shutting down; exit 0" TERM; while sleep 0.2; do :; done'`)
	s.publishDoing("2", "systemctl restart docker")

	id := s.fails("os patch", "container shop-db has no restart policy, and stopped with Docker on web1", "shutting down",
		"docker start shop-db", "add shop-db to roll.ignore", "web2 is untouched")
	if first := s.firstOffer(id); !strings.HasPrefix(first, "logs shop-db") {
		t.Errorf("the first offer is %s", first)
	}
	s.runsContainer(s.web1, "shop-db", false)
	s.runsContainer(s.Nodes[1], "shop-db", true)
	s.refuses("retry "+id, "docker start shop-db")

	s.onEach("docker start shop-db; docker update --restart always shop-db")
	s.green(s.patch("retry " + id))
	s.have("libshop", "2", "2")
	s.runsContainer(s.Nodes[1], "shop-db", true)
}

func TestAnUpdateThatBreaksAContainerIsHeldBackAndUndone(t *testing.T) {
	s := newDockerSite(t, 2, brief)
	hook := func(version, script string) hostbed.Package {
		return hostbed.Package{Name: "hook", Version: version, Contents: map[string]string{"/usr/lib/hook/run": script + "\n"}}
	}
	s.Install(hook("1", "true"))
	s.contain(`--name shop --restart always -v /usr/lib/hook:/hook box sh -c 'while sleep 0.3; do sh /hook/run || exit; done'`)
	s.Publish(hostbed.Security, hook("2", "echo no cart with password=hunter2secret; exit 1"))

	id := s.fails("os patch", "container shop keeps restarting on web1", "no cart", "held back", "roll.ignore")
	s.have("hook", "2", "1")
	text := s.Shown(id, "no cart") + s.ask("logs shop --node web1")
	if strings.Contains(text, "hunter2") || strings.Count(text, "no cart") < 3 {
		t.Errorf("the log is missing, or has its password:\n%s", text)
	}
	s.green(s.patch(s.firstOffer(id)), "Put hook 1 back on web1")
	s.runsContainer(s.web1, "shop", true)
	s.says(s.ask("os patch"), "held back")
	s.have("hook", "1", "1")
}

func TestEachLossOfAContainerStopsTheRoll(t *testing.T) {
	sweep.Nightly(t)
	s := newDockerSite(t, 1, brief)
	s.web1.Run("mkdir /srv/flags; touch /srv/flags/well")
	const lasting = " --restart always -v /srv/flags:/flags "
	s.contain("--name sick"+lasting+"--health-cmd 'test -e /flags/well' --health-interval 1s --health-retries 1 box sleep 1d",
		"--name renamed"+lasting+"box sleep 1d", "--name killed box sleep 1d", "--name kept"+lasting+"box sleep 1d",
		"--name job -p 8090:80 -v /srv/flags:/flags box sh -c 'until test -e /flags/done; do sleep 0.2; done'",
		"--name passing --rm box sleep 1d", "--name task --label com.docker.swarm.task.id=1 -p 8091:80 box sleep 1d",
		"--name pod --label io.kubernetes.pod.name=a box sleep 1d")
	s.Install(tool("app", "0"))
	s.Publish(hostbed.Security, hostbed.Package{Name: "app", Version: "1",
		Postinst: "touch /srv/flags/done; docker wait job; docker rm -f passing task pod"})
	s.green(s.patch("os patch"), "container job has ended by itself on web1")

	for _, loss := range []struct{ version, script, says string }{
		{"2", "rm /srv/flags/well; sleep 3", "container sick fails its health check on web1(?s).*roll.observe"},
		{"3", "docker rename renamed other", "container renamed no longer exists on web1"},
		{"4", "docker kill killed", "container killed didn't come back on web1(?s).*docker start killed"},
		{"5", "nft flush ruleset", "firewall has lost its table ip filter on web1(?s).*add filter to roll.ignore"},
	} {
		s.Publish(hostbed.Security, hostbed.Package{Name: "app", Version: loss.version, Postinst: loss.script})
		s.Say("acknowledge " + s.fails("os patch", loss.says))
	}
	s.runsContainer(s.web1, "killed", false)
}

func TestAContainerThatDiesBetweenRollsRaisesAnAlert(t *testing.T) {
	sweep.Nightly(t)
	s := newDockerSiteWith(t, hostbot.Options{Hosts: 1, Cluster: brief, Systemd: suite, Config: "watch: {every: 1m}"})
	s.contain("--name nginx box sh -c 'echo from the container; sleep 1d'", "--name paused --restart always box sleep 1d")
	s.web1.Run("docker run --name ancient box test -e /nothing || true; sleep 20")
	s.green(s.ask("status"))
	s.web1.Run("docker stop paused")
	s.green(s.ask("status"))

	s.web1.Run("docker kill nginx; docker run -d --name loop --restart always box sh -c 'echo out of memory; exit 3'; sleep 3")
	s.warns(s.ask("status"), "web1  the containers nginx and loop failed", `\[Log of nginx.container on web1\]`)
	s.says(s.ask("logs nginx.container"), "from the container")
	s.says(s.ask("logs nginx"), "systemd")
	s.web1.Run("docker rm nginx")
	s.warns(s.ask("status"), "web1  the container loop keeps restarting")
	s.Await("the alert", func() bool { return len(s.alerts()) == 1 })
	s.says(s.alerts()[0], "container loop keeps restarting on web1", "Log of loop")
	s.web1.Run("docker rm -f loop")
	s.Await("the end of the alert", func() bool { return len(s.alerts()) == 2 })
	s.green(s.alerts()[1], "recovered")
}

func TestDockerIsAskedWithFewCallsAndMayHang(t *testing.T) {
	sweep.Nightly(t)
	s := newDockerSite(t, 1, brief)
	s.web1.Run(`for i in $(seq 200); do docker create --restart always --network none --stop-timeout 0 box sleep 1d; done
		docker ps -aq | xargs -P 2 -n 100 docker start; sleep 3`)
	s.web1.Write("/usr/local/bin/docker", "#!/bin/sh\necho \"$1\" >>/tmp/calls\nexec /usr/bin/docker \"$@\"\n")
	s.green(s.ask("status"))
	if calls := s.web1.Run("echo $(cat /tmp/calls)"); calls != "ps ps inspect" {
		t.Errorf("the calls of docker were: %s", calls)
	}
	s.publishDoing("2", "pkill -STOP dockerd")
	id := s.fails("os patch", "Docker doesn't answer on web1", "roll.observe")
	s.warns(s.ask("status"), "web1  .*Docker doesn't answer")
	s.Say("acknowledge " + id)
	s.publishDoing("3", "true")
	const named = "Containers can't be read on web1: Docker didn't answer"
	s.says(s.ends(s.request("os patch", named), runs.Succeeded), named)
}

func TestAlsbotDoesNotWakeADockerThatIsOff(t *testing.T) {
	sweep.Nightly(t)
	s := newDockerSite(t, 1, brief)
	s.contain("--name shop --restart always box sleep 1d")
	s.web1.Run("systemctl stop docker.service; systemctl is-active docker.socket")
	s.publishDoing("2", "true")
	s.green(s.ask("status"))
	s.ask("logs shop.container")
	s.green(s.patch("os patch"))
	s.web1.Run("! systemctl is-active docker.service")
}
