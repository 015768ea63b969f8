//go:build full

package stacks

import (
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/test/system/hostbed"
)

func TestOnlyTheStackThatBreaksIsUndone(t *testing.T) {
	onEachDocker(t, options{cluster: gatedRoll + undoesFailures}, func(s site, _ options) {
		s.release("1", "shared")
		s.start(s.web1, "root", "fragile",
			`services: {app: {image: "REGISTRY/shared:1", pull_policy: always, environment: {FRAGILE: "1"}}}`)
		s.startPlain("sturdy", "shared")

		s.registry.Publish("shared:1", hostbed.Image{Version: "2", Script: `[ -z "${FRAGILE-}" ] || exit 1; serve`})
		_, words := s.breaksAndIsUndone("stacks update @web")
		s.wantContainers("fragile", "app running 1")
		s.wantContainers("sturdy", "app running 2")
		for _, warning := range []string{"pulls the undone image again", "sturdy on web1 goes back to the old image"} {
			if !strings.Contains(words, warning) {
				s.t.Errorf("alsbot doesn't say %q", warning)
			}
		}

		// The application refuses to start before its migration has run.
		migrating := func(version, migration string) {
			script := `if [ -n "${MIGRATE-}" ]; then ` + migration + `; sleep 1; echo $APP_VERSION >/data/schema; exit; fi
				grep -x $APP_VERSION /data/schema; serve`
			s.registry.Publish("shop:1", hostbed.Image{Version: version, Script: script})
		}
		migrating("1", "true")
		s.web1.Run("docker network create outer")
		s.start(s.web1, "root", "shop", `services:
  migrate: {image: "REGISTRY/shop:1", environment: {MIGRATE: "1"}, volumes: ["data:/data"]}
  app:
    image: REGISTRY/shop:1
    volumes: ["data:/data"]
    networks: [default, outer]
    depends_on: {migrate: {condition: service_completed_successfully}}
volumes: {data: {}}
networks: {outer: {external: true}}`)

		migrating("2", "true")
		s.doApproved("stacks update @web", runs.Succeeded)
		s.wantContainers("shop", "app running 2, migrate exited 2")

		migrating("3", "exit 7")
		failed, _ := s.breaksAndIsUndone("stacks update @web")
		s.Ends(failed.ID, runs.Failed, `migrate.* exit 7`)
		s.wantContainers("shop", "app running 2, migrate exited 2")
	})
}

func TestImagesThatDoNotFitOrDoNotDifferChangeNothing(t *testing.T) {
	onEachDocker(t, options{cluster: gatedRoll}, func(s site, _ options) {
		publish := func(name string, image hostbed.Image) { s.registry.Publish(name+":1", image) }
		s.release("1", "app")
		publish("postgres", hostbed.Image{Version: "17", Env: []string{"PG_MAJOR=17"}})
		publish("store", hostbed.Image{Version: "1", Volumes: []string{"/data"}})
		publish("multi", hostbed.Image{Version: "own", OtherArchitecture: "1"})
		s.start(s.web1, "root", "major", `services: {app: {image: "REGISTRY/app:1"}, db: {image: "REGISTRY/postgres:1"}}`)
		s.startPlain("volumes", "store")
		s.startPlain("multi", "multi")

		// The programs of the other architecture are the host's own, so that they run without an emulator.
		publish("foreign", hostbed.Image{Version: "wrong", OtherArchitecture: "old"})
		s.start(s.web1, "root", "foreign", `services: {app: {image: "REGISTRY/foreign:1", platform: linux/s390x}}`)
		multi := s.containerIDs("multi")

		s.release("2", "app")
		publish("postgres", hostbed.Image{Version: "18", Env: []string{"PG_MAJOR=18"}})
		publish("store", hostbed.Image{Version: "2", Volumes: []string{"/other"}})
		publish("multi", hostbed.Image{Version: "own", OtherArchitecture: "2"})
		publish("foreign", hostbed.Image{Version: "wrong", OtherArchitecture: "new"})

		s.doApproved("stacks update @web", runs.Succeeded, "PostgreSQL 18", "other volumes", "the same on this architecture")
		s.wantContainers("major", "app running 1, db running 17")
		s.wantContainers("foreign", "app running new")

		s.doApproved("stacks update @web", runs.Succeeded, "major/db .*keeps its image", "volumes/app .*keeps its image")
		s.wantContainers("major", "app running 2, db running 17")
		s.wantContainers("volumes", "app running 1")

		s.do("stacks status multi @web", runs.Succeeded, "1 stack is up to date")
		if s.containerIDs("multi") != multi {
			s.t.Error("a change of another architecture has led to a new container")
		}

		// The tags have stayed, so a person's `up` doesn't install what alsbot has left alone.
		s.shell("/srv", "for name in major volumes; do docker compose --project-directory $name up -d; done")
		s.wantContainers("major", "app running 2, db running 17")
		s.wantContainers("volumes", "app running 1")
	})
}

func TestAnImageThatSomebodyHasPulledOrBuiltIsNotDeployed(t *testing.T) {
	onEachDocker(t, options{cluster: gatedRoll + "stacks: {exclude: [pulled]}\n"}, func(s site, o options) {
		s.release("1", "app", "pulled")
		const build = `docker create --name base REGISTRY/app:1; docker export base | docker import -c 'CMD ["/bin/sh", "/app.sh"]' ` +
			`-c "LABEL org.opencontainers.image.version=$version" - REGISTRY/built:1; docker rm base`
		s.shell("/", "version=1; "+build)
		s.start(s.web1, "root", "shop", `services:
  app: {image: "REGISTRY/app:1"}
  built: {image: "REGISTRY/built:1", build: ., pull_policy: never, depends_on: [app]}
  pulled: {image: "REGISTRY/pulled:1", depends_on: [app]}`)

		s.release("2", "app", "pulled")
		s.shell("/", "docker pull REGISTRY/pulled:1; version=2; "+build)
		pulled, built := s.imageID("pulled"), s.imageID("built")

		// The containerd store forgets an image that has lost its tag, so Compose couldn't keep the services on theirs.
		if o.containerd {
			s.doApproved("stacks update @web", runs.Failed, "left alone: somebody has pulled", "docker compose up -d")
			s.wantContainers("shop", "app running 1, built running 1, pulled running 1")
		} else {
			s.doApproved("stacks update @web", runs.Succeeded)
			s.wantContainers("shop", "app running 2, built running 1, pulled running 1")
		}
		if s.imageID("pulled") != pulled || s.imageID("built") != built {
			s.t.Errorf("somebody's tags have moved: %q", s.web1.Images())
		}

		s.shell("/srv/shop", "docker compose up -d")
		s.release("3", "app")
		s.doApproved("stacks update @web", runs.Succeeded)
		s.wantContainers("shop", "app running 3, built running 2, pulled running 2")
	})
}
