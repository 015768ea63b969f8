//go:build full

package bench_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"alsbot/internal/machine"
	"alsbot/internal/runs"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// This file measures the updates of Compose stacks, with real Docker and a registry.

// startWithRegistry starts hosts with Compose, whose stacks are all backed up. Their updates need no approval.
func startWithRegistry(b *testing.B, f *figures, hosts int, cluster string) (*hostbot.Bot, *hostbed.Registry) {
	bot := hostbot.Start(b, hostbot.Options{Program: f.bin, Hosts: hosts, Systemd: "bookworm", Containers: true,
		Cluster: "backup: {sources: [{compose: all}]}\n" + cluster, Config: "approval: {effects: [destroy]}"})
	for _, n := range bot.Nodes {
		n.AddComposeProgram("2.26")
	}
	return bot, bot.NewRegistry()
}

// shopStack has an application with a published port, and a second service on which it depends.
const shopStack = `services:
  app: {image: %q, restart: unless-stopped, ports: ["127.0.0.1:8080:8080"], volumes: ["data:/data"], depends_on: [cache]}
  cache: {image: %q, restart: unless-stopped}
volumes: {data: {}}`

// visitor asks the shop for its version 100 times a second. After each outage, and for each other version, it prints a line with the
// version, the time, and the seconds since the last answer.
const visitor = `import socket, time
known, answered, has_failed = None, time.monotonic(), False
while True:
    try:
        with socket.create_connection(("127.0.0.1", 8080), timeout=0.5) as connection:
            connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
            version = connection.makefile().read().split("\n\n")[1].split()[0]
        now = time.monotonic()
        if has_failed or version != known:
            print(version, now, now - answered, flush=True)
        known, answered, has_failed = version, now, False
    except (OSError, IndexError):
        has_failed = True
    time.sleep(0.01)
`

// visit is a line that the visitor has printed.
type visit struct {
	version    string
	at, outage float64
}

// startShop starts version 1 of the shop, and its visitor.
func startShop(b *testing.B, n *hostbed.Node, registry *hostbed.Registry) {
	registry.Publish("shop:1", hostbed.Image{Version: "1"})
	registry.Publish("cache:1", hostbed.Image{Version: "cache"})
	n.StartStack("root", "shop", fmt.Sprintf(shopStack, registry.Name("shop:1"), registry.Name("cache:1")))

	n.Write("/opt/visitor.py", visitor)
	n.Run(`: >/var/log/visits; systemd-run --unit visitor -p StandardOutput=append:/var/log/visits python3 /opt/visitor.py`)
	visitsUntil(b, n, "1")
}

// visitsUntil waits until the visitor gets a version, and returns what it has printed since the last call.
func visitsUntil(b *testing.B, n *hostbed.Node, version string) (visits []visit) {
	const script = `for try in $(seq 600); do tail -n 1 /var/log/visits | grep -q "^$1 " && break; sleep 0.1; done
		tail -n 1 /var/log/visits | grep -q "^$1 "; cat /var/log/visits; : >/var/log/visits`
	for line := range strings.Lines(n.Run(script, version)) {
		var v visit
		_, err := fmt.Sscan(line, &v.version, &v.at, &v.outage)
		must(b, err)
		visits = append(visits, v)
	}
	return visits
}

// downtimeOfAnUpdate updates a service in turns with alsbot and by hand. It adds up all outages, so a pause for the backup would count.
func downtimeOfAnUpdate(b *testing.B, f *figures) {
	bot, registry := startWithRegistry(b, f, 1, "roll: {observe: 1s}\n")
	n := bot.Nodes[0]
	startShop(b, n, registry)

	version := 1
	downtime := func(update func()) (total float64) {
		version++
		registry.Publish("shop:1", hostbed.Image{Version: strconv.Itoa(version)})
		update()

		for _, v := range visitsUntil(b, n, strconv.Itoa(version)) {
			total += v.outage
		}
		return total
	}

	// An outage is short, so it takes more rounds than other rows do.
	for range 3 * rounds() {
		ours := downtime(func() { bot.Shown(bot.Ask("stacks update"), "Updated shop/app") })
		byHand := downtime(func() {
			// Without systemd-run, Compose would be outside the host's cgroup, and would get more of a busy processor than alsbot's.
			n.Run(`cd /srv/shop; systemd-run --wait --pipe --same-dir sh -ec 'docker compose pull; docker compose up -d' </dev/null`)
		})
		f.updates.add("a service's downtime in `stacks update`", seconds, ours)("`docker compose up -d` by hand", byHand, goal{most: 1.2})
	}
}

// undoOfACrashingImage measures the time from the first answer of an image that crashes after 20 s to the next answer of the old one.
// The roll has its default waits.
func undoOfACrashingImage(b *testing.B, f *figures) {
	bot, registry := startWithRegistry(b, f, 1, "os: {on_failure: undo}\n")
	n := bot.Nodes[0]
	startShop(b, n, registry)

	registry.Publish("shop:1", hostbed.Image{Version: "2", Script: "serve & sleep 20; exit 1"})
	id := bot.Ask("stacks update")
	bot.Shown(id, "  (succeeded|failed) · ")
	bot.Ends(id, runs.Failed)

	visits := visitsUntil(b, n, "1")
	beside := f.updates.add("from an image that crashes after 20 s to the old one, with `os.on_failure: undo`", seconds,
		visits[len(visits)-1].at-visits[0].at)
	beside("three minutes", 180, goal{most: 1})
}

// statusOfManyStacks reads a host with 3 stacks and one with 30, in turns. Each stack has its own tag, and a new image under it.
// The stacks have no network, because Docker has addresses for only about 30 networks.
func statusOfManyStacks(b *testing.B, f *figures) {
	const few, many = 3, 30
	const stack = `{services: {app: {image: %q, network_mode: none, volumes: ["data:/data"]}}, volumes: {data: {}}}`
	bot, registry := startWithRegistry(b, f, 2, "")
	small, large := bot.Nodes[0], bot.Nodes[1]

	for i := range many {
		name := fmt.Sprint("tiny", i)
		registry.Publish(name+":1", hostbed.Image{Version: "1", Env: []string{"APP=" + name}})
		large.StartStack("root", name, fmt.Sprintf(stack, registry.Name(name+":1")))
		if i < few {
			small.StartStack("root", name, fmt.Sprintf(stack, registry.Name(name+":1")))
		}
		registry.Publish(name+":1", hostbed.Image{Version: "2", Env: []string{"APP=" + name}})
	}

	status := func(n *hostbed.Node, stacks int) (took, processor float64) {
		var id string
		processor = n.ProcessorSeconds(func() {
			took = timed(1, func() {
				id = bot.Ask("stacks status --node " + n.Name)
				bot.End(id)
			})
		})

		waiting := 0
		for _, service := range bot.End(id).Verdict.Data.Images.Hosts[0].Services {
			if service.State == machine.ImageWaiting && service.Blocker == "" {
				waiting++
			}
		}
		if waiting != stacks {
			b.Fatalf("%d of %d stacks can get their new image: %s", waiting, stacks, hostbot.Words(bot.End(id)))
		}
		return took, processor
	}

	for range rounds() {
		tookFew, processorOfFew := status(small, few)
		took, processor := status(large, many)
		f.growth.add("`stacks status` of 30 stacks with new images", seconds, took)("3 stacks", tookFew, tenfold)
		f.growth.add("… the host's processor time for it", seconds, processor)("3 stacks", processorOfFew, tenfold)
	}
}
