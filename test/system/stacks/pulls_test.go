//go:build full

package stacks

import (
	"encoding/base64"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// credentialHelper keeps one login in a file of the user who calls it.
const credentialHelper = `#!/bin/sh
case $1 in
store) umask 077 && cat >~/login ;;
get) cat ~/login ;;
erase) rm ~/login ;;
list) echo '{}' ;;
esac
`

func TestARegistryRefusesFailsAndMovesItsTag(t *testing.T) {
	onEachDocker(t, options{login: true, cluster: gatedRoll}, func(s site, _ options) {
		s.release("1", "shop", "wiki")
		s.web1.Write("/usr/bin/docker-credential-file", credentialHelper)
		s.web1.Run(`useradd --create-home carol
			runuser -u carol -- sh -c 'mkdir ~/.docker; echo "$0" >~/.docker/config.json' '{"credsStore": "file"}'`)
		for owner, name := range map[string]string{"alice": "shop", "carol": "wiki"} {
			s.web1.LogIn(owner, s.registry)
			s.start(s.web1, owner, name, `services: {app: {image: "REGISTRY/`+name+`:1", network_mode: none}}`)
		}

		wantVersion := func(version string) {
			s.t.Helper()
			s.wantContainers("shop", "app running "+version)
			s.wantContainers("wiki", "app running "+version)
		}
		wantUnknown := func(why string) {
			s.t.Helper()
			if r := s.do("stacks status @web", runs.Succeeded, "unknown", why); strings.Contains(hostbot.Words(r), "up to date") {
				s.t.Error("an image counts as up to date")
			}
			s.do("stacks update @web", runs.Failed, "unknown", why)
		}

		s.do("stacks status @web", runs.Succeeded, "2 stacks are up to date")
		s.registry.Stop()
		wantUnknown("can reach")
		s.registry.Start()

		// The tag moves before the approval, and again before the turn.
		s.release("2", "shop", "wiki")
		s.web1.Run("touch /tmp/gate")
		id := s.Ask("stacks update @web")
		s.Request(id)
		s.release("3", "shop", "wiki")
		s.Until(s.Approve(id), func(runs.Run) bool { return s.web1.Has("/tmp/waiting") })
		s.release("4", "shop", "wiki")
		s.web1.Run("rm /tmp/gate")
		s.Ends(id, runs.Succeeded)
		wantVersion("2")
		if starts := s.web1.Run(`docker ps -aq | wc -l; docker images -q | sort -u | wc -l`); starts != "2\n2" {
			s.t.Errorf("the host has these numbers of containers and images: %q", starts)
		}

		id = s.beforeTurn("stacks update @web", s.registry.Stop)
		s.Ends(id, runs.Failed, "the pull failed", "can reach")
		wantVersion("2")
		s.registry.Start()

		id = s.beforeTurn("stacks update @web", func() { s.web1.Run("rm /home/alice/.docker/config.json /home/carol/login") })
		s.Ends(id, runs.Failed, "the pull failed", "refuses access", "sudo docker login")
		wantVersion("2")
		wantUnknown("sudo docker login " + s.registry.Address)

		s.web1.LogIn("root", s.registry)
		s.doApproved("stacks update @web", runs.Succeeded)
		wantVersion("4")

		stored := base64.StdEncoding.EncodeToString([]byte(hostbed.RegistryUser + ":" + hostbed.RegistryPassword))
		s.wantUnseen(hostbed.RegistryPassword, stored)
	})
}

func TestAStackWithoutRoomOrBackupIsLeftAlone(t *testing.T) {
	onEachDocker(t, options{cluster: gatedRoll}, func(s site, o options) {
		store := "/var/lib/docker"
		if o.containerd {
			store = "/var/lib/containerd"
		}
		s.web1.Run(`systemctl stop docker.socket docker containerd; mount -t tmpfs -o size=100m small "$1"; systemctl start docker`, store)
		usedMiB := func() string { return s.web1.Run(`df --output=used -B 50M "$1" | tail -n 1`, store) }

		s.release("1", "big", "small", "moved")
		s.startPlain("big", "big")
		s.startPlain("small", "small")
		s.start(s.web1, "root", "moved", `services: {app: {image: "REGISTRY/moved:1", volumes: ["/var/files:/data"]}}`)
		used := usedMiB()

		s.release("2", "small", "moved")
		s.registry.Publish("big:1", hostbed.Image{Version: "2", ExtraMiB: 96})
		id := s.beforeTurn("stacks update @web", func() { s.web1.Run("mv /var/files /var/moved") })
		s.Ends(id, runs.Failed, "big .*left alone: .*disk", "Make room", "moved .*left alone: .*no longer describe")
		s.wantContainers("big", "app running 1")
		s.wantContainers("small", "app running 2")
		s.wantContainers("moved", "app running 1")
		if usedMiB() != used {
			s.t.Errorf("the space hasn't come back: %s", s.web1.Run(`df -h "$1"`, store))
		}

		s.web1.Run(`mv /var/moved /var/files; mount -o remount,size=1g "$1"`, store)
		id = s.beforeTurn("stacks update @web", func() { s.web1.Run("mount -t tmpfs -o ro full /var/backups") })
		s.Ends(id, runs.Failed, "no complete backup")
		s.wantContainers("big", "app running 1")
		s.wantContainers("moved", "app running 1")

		s.web1.Run("umount /var/backups")
		s.doApproved("stacks update @web", runs.Succeeded)
		s.wantContainers("big", "app running 2")
		s.wantContainers("moved", "app running 2")
	})
}

func TestAnUndoWorksAfterAPruneAndOldImagesExpire(t *testing.T) {
	onEachDocker(t, options{cluster: gatedRoll}, func(s site, o options) {
		s.release("1", "shop")
		s.startPlain("shop", "shop")

		s.release("2", "shop")
		update := s.doApproved("stacks update @web", runs.Succeeded)
		s.web1.Run("docker image prune -f")
		s.registry.Stop()
		s.doApproved("stacks undo "+update.ID+" @web", runs.Succeeded)
		s.wantContainers("shop", "app running 1")
		s.registry.Start()

		s.release("3", "shop")
		update = s.doApproved("stacks update @web", runs.Succeeded)
		s.web1.Run("docker image prune -af")
		s.doApproved("stacks undo "+update.ID+" @web", runs.Succeeded)
		s.wantContainers("shop", "app running 1")

		// Another stack keeps the oldest image, and somebody has an image that nothing uses.
		s.startPlain("twin", "shop")
		s.release("spare", "spare")
		s.shell("/", "docker pull REGISTRY/spare:1")
		oldest, spare := s.imageID("shop"), s.imageID("spare")
		s.release("4", "shop")
		s.doApproved("stacks update shop @web", runs.Succeeded, "twin .*shares")
		s.wantContainers("twin", "app running 1")

		expire := func(wanted ...string) {
			s.t.Helper()
			o.cluster = gatedRoll + "os: {undo_within: 0}\n"
			s.Reconfigure(o.forBot())

			slices.Sort(wanted)
			s.Await("the removal of the old images", func() bool {
				return s.web1.Run("docker images -aq --no-trunc | sort -u") == strings.Join(wanted, "\n")
			})
		}
		expire(oldest, spare, s.imageID("shop"))
		s.web1.Run("docker restart twin-app-1")

		s.doApproved("stacks update @web", runs.Succeeded)
		s.wantContainers("twin", "app running 4")
		expire(spare, s.imageID("shop"))
	})
}
