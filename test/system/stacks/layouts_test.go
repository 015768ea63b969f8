//go:build full

package stacks

import (
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/test/system/hostbed"
)

// layout is one way to write and start a stack.
type layout struct {
	// start is a script that runs in the folder, which is /srv/NAME by default.
	name, folder, start string
	// containers is what the stack has to have after an update to the version V.
	containers string
	// probe is a script whose output no update may change.
	probe string
}

var layouts = []layout{
	{name: "merged", folder: "/srv/my merged", containers: "app running V, extra running V, included running V",
		probe: `docker exec merged-app-1 env | grep -v 'APP_VERSION\|HOSTNAME' | sort`, start: `
mkdir part
echo 'services: {included: {image: "REGISTRY/app:1", env_file: part.env}}' >part/compose.yaml
echo "PASSWORD='part-` + hostbed.StackSecret + `'" >part/part.env
echo 'services: {base: {image: "REGISTRY/app:1", environment: {BASE: "1"}}}' >base.yaml
echo 'services: {app: {environment: {OVERRIDE: "a$$b <é> \"q\" \\ \n$${X}", FROM_FILE: "$VALUE"}}}' >compose.override.yaml
printf '%s\n' "VALUE='dot\$x-` + hostbed.StackSecret + `'" "OTHER=it's" >.env
cat >compose.yaml <<'YAML'
include: [part/compose.yaml]
services:
  app:
    extends: {file: base.yaml, service: base}
    env_file: .env
    healthcheck: {test: 'test -n "$$BASE"', interval: 1s, start_period: 1m30s}
    ulimits: {nofile: {soft: 1000, hard: 1024}}
    extra_hosts: ["one:127.0.0.2", "two:127.0.0.3"]
    tmpfs: [/scratch]
    labels: {rule: "Host(a) && $$b"}
    shm_size: 16m
    stop_grace_period: 3s
    logging: {driver: json-file, options: {max-size: 1m}}
  extra: {image: "REGISTRY/app:1", profiles: [extra]}
  unused: {image: "REGISTRY/app:1", profiles: [unused]}
YAML
docker compose -p merged --profile extra up -d`},

	{name: "personal", containers: "app running V", probe: `docker exec named cat /home/note /here/note /anonymous/note`, start: `
useradd --create-home -G docker alice; mkdir here /home/alice/files; echo home >/home/alice/files/note; echo here >here/note
cat >compose.yaml <<'YAML'
services:
  app: {image: "REGISTRY/app:1", container_name: named, volumes: ["~/files:/home", "${PWD}/here:/here", /anonymous], pull_policy: always}
YAML
chown -R alice: .; runuser -u alice -- docker compose up -d; docker exec named sh -c 'echo anonymous >/anonymous/note'`},

	{name: "scaled", containers: "app running V, app running V, fewer running V", start: `
cat >compose.yaml <<'YAML'
services:
  app: {image: "REGISTRY/app:1", network_mode: none}
  fewer: {image: "REGISTRY/app:1", network_mode: none, deploy: {replicas: 3}}
YAML
docker compose up -d --scale app=2 --scale fewer=1`},

	{name: "networks", containers: "app running V, host running V, side running 1",
		probe: `docker exec networks-side-1 ls /sys/class/net; docker network ls -q`, start: `
docker network create outer; echo A=1 >side.env
cat >compose.yaml <<'YAML'
services:
  app: {image: "REGISTRY/app:1", networks: {outer: {}, inner: {aliases: [shop]}}}
  side: {image: "REGISTRY/same:1", network_mode: "service:app", env_file: side.env, command: [sleep, 1d], stop_grace_period: 0s}
  host: {image: "REGISTRY/app:1", network_mode: host, command: [sleep, 1d], stop_grace_period: 0s}
networks:
  outer: {external: true}
  inner: {name: own, internal: true, labels: {a: "$$b & c"}, ipam: {config: [{subnet: 172.30.9.0/24}]}}
YAML
docker compose up -d`},

	{name: "files", containers: "app running V",
		probe: `docker exec files-app-1 cat /run/secrets/file /run/secrets/other /inline /etc/mounted /data/note`, start: `
echo file-` + hostbed.StackSecret + ` >secret; echo mounted >mounted; echo 'TOKEN=token-` + hostbed.StackSecret + `' >.env
cat >compose.yaml <<'YAML'
services:
  app:
    image: REGISTRY/app:1
    volumes: ["data:/data/"]
    secrets: [file, {source: variable, target: other}]
    configs: [inline, {source: mounted, target: /etc/mounted}]
secrets: {file: {file: ./secret}, variable: {environment: TOKEN}}
configs: {inline: {content: "one $$two\n"}, mounted: {file: ./mounted}}
volumes: {data: {name: my-data}}
YAML
docker compose up -d; docker exec files-app-1 sh -c 'echo data >/data/note'`},

	{name: "stopped", containers: "app running V, cache exited 1, db running 1", probe: `docker ps -qf name=stopped-db`, start: `
cat >compose.yaml <<'YAML'
services:
  app: {image: "REGISTRY/app:1", depends_on: [cache, db]}
  cache: {image: "REGISTRY/app:1"}
  db: {image: "REGISTRY/same:1"}
YAML
docker compose up -d; docker stop stopped-cache-1`},
}

// The second update shows that the first has left each stack as its files describe it.
func TestStacksInEveryLayoutAreUpdatedTwice(t *testing.T) {
	onEachDocker(t, options{cluster: gatedRoll}, func(s site, _ options) {
		s.release("1", "app", "same")
		probed := map[string]string{}
		for _, l := range layouts {
			folder := l.folder
			if folder == "" {
				folder = "/srv/" + l.name
			}
			s.shell(folder, l.start)
		}
		for _, l := range layouts {
			probed[l.name] = s.web1.Run(l.probe)
		}

		for _, version := range []string{"2", "3"} {
			s.release(version, "app")
			s.doApproved("stacks update @web", runs.Succeeded)

			for _, l := range layouts {
				s.wantContainers(l.name, strings.ReplaceAll(l.containers, "V", version))
				if got := s.web1.Run(l.probe); got != probed[l.name] {
					s.t.Errorf("the stack %s had:\n%s\nNow it has:\n%s", l.name, probed[l.name], got)
				}
			}
		}

		s.wantUnseen(hostbed.StackSecret)
	})
}
