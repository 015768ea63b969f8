//go:build full

package stacks

import (
	"slices"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

func TestAStackThatCannotBeUpdatedGetsItsReasonAndItsFix(t *testing.T) {
	const sources = "sources: [{compose: [down, built, pinned, excluded, shell, malformed, paused]}]"
	o := options{cluster: gatedRoll + "stacks: {exclude: [excluded]}\n", backup: sources}

	onEachDocker(t, o, func(s site, o options) {
		digest := s.registry.Publish("app:1", hostbed.Image{Version: "1"})
		for _, name := range []string{"down", "excluded", "unsaved", "malformed", "paused"} {
			s.startPlain(name, "app")
		}
		s.start(s.web1, "root", "pinned", `services: {app: {image: "REGISTRY/app:1@`+digest+`"}}`)
		s.shell("/srv/built", `docker export down-app-1 | docker import -c 'CMD ["/bin/sh", "/app.sh"]' - REGISTRY/built:1
			echo 'services: {app: {image: "REGISTRY/built:1", build: ., pull_policy: never}}' >compose.yaml; docker compose up -d`)
		s.shell("/srv/shell", `echo 'services: {app: {image: "REGISTRY/app:1", environment: {KEY: "$KEY"}}}' >compose.yaml
			KEY=shell-`+hostbed.StackSecret+` docker compose up -d`)
		s.shell("/srv/malformed", `echo 'KEY="open-`+hostbed.StackSecret+`' >.env; docker compose config 2>&1 | grep open-`)
		s.web1.Run("docker stop down-app-1; docker pause paused-app-1")
		s.release("2", "app")

		state := func() []string {
			return append(s.web1.Images(), s.web1.Run("docker ps -a --format '{{.ID}} {{.State}}'"))
		}
		before := state()
		s.do("stacks update nothing @web", runs.Failed, "no stack", "The stacks are")
		for name, words := range map[string][]string{
			"down":      {"it is down", "up -d"},
			"built":     {"built on the host", "compose build"},
			"pinned":    {"pinned", "only the tag"},
			"excluded":  {"stacks.exclude", "Remove it"},
			"unsaved":   {"no backup", "backup.sources"},
			"shell":     {"no value for KEY", `\.env`},
			"malformed": {"Compose refuses", "config -q"},
			"paused":    {"is paused", "unpause"},
		} {
			s.do("stacks update "+name+" @web", runs.Failed, words...)
		}
		if after := state(); !slices.Equal(after, before) {
			s.t.Errorf("the host had %q, and has %q", before, after)
		}

		s.shell("/srv", `docker compose --project-directory down up -d; docker compose --project-directory paused unpause
			echo KEY=shell-`+hostbed.StackSecret+` >shell/.env; rm malformed/.env
			cd pinned; sed -i 's/@sha256:[0-9a-f]*//' compose.yaml; docker compose up -d`)
		o.backup, o.cluster = "", gatedRoll
		s.Reconfigure(o.forBot())
		s.doApproved("stacks update @web", runs.Succeeded)
		for _, name := range []string{"down", "pinned", "excluded", "unsaved", "shell", "malformed", "paused"} {
			s.wantContainers(name, "app running 2")
		}

		s.wantUnseen(hostbed.StackSecret)
	})
}

func TestADockerThatIsOffStaysOffAndItsStacksAreUnknown(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, options{cluster: gatedRoll})
	s.release("1", "shop")
	s.startPlain("shop", "shop")
	s.release("2", "shop")
	update := s.doApproved("stacks update @web", runs.Succeeded)

	// Docker's socket stays open, and would start Docker for any caller.
	s.web1.Run("systemctl stop docker.service; systemctl start docker.socket")
	s.do("stacks status @web", runs.Failed, "Docker isn't running")
	s.do("stacks update @web", runs.Failed, "Docker isn't running")
	s.do("stacks undo "+update.ID+" @web", runs.Failed, "Docker isn't running")
	s.web1.Run(`test "$(systemctl is-active docker.service)" = inactive`)
}

func TestAStackOfCompose1IsUpdatedOnlyWithThePlugin(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, options{suite: "bookworm", compose: firstCompose, cluster: gatedRoll})
	s.registry.Publish("app:1", hostbed.Image{Version: "1", Volumes: []string{"/data"}})
	s.shell("/srv/shop", `echo 'services: {app: {image: "REGISTRY/app:1"}}' >docker-compose.yml; docker-compose up -d
		docker exec shop_app_1 touch /data/kept`)
	s.registry.Publish("app:1", hostbed.Image{Version: "2", Volumes: []string{"/data"}})

	s.do("stacks status @web", runs.Succeeded, "new image", "need Compose 2")
	s.do("stacks update shop @web", runs.Failed, "need Compose 2", "Install")
	s.wantContainers("shop", "app running 1")

	s.web1.AddComposeProgram(debianCompose)
	s.web1.Run(s.adviceFor(s.do("stacks update shop @web", runs.Failed), "shop"))
	s.doApproved("stacks update shop @web", runs.Succeeded)
	s.wantContainers("shop", "app running 2")
	s.web1.Run("docker exec shop-app-1 test -e /data/kept")
}
