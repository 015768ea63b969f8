//go:build full

package bench_test

import (
	"fmt"
	"strings"
	"testing"

	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// This file measures whether the cost of a backup on its host grows in proportion to what is backed up.

// tenfold is the goal for ten times as many stacks or sources.
var tenfold = goal{most: 12}

// backupOf returns a function that takes a backup, which has to verify a number of series.
func backupOf(bot *hostbot.Bot, series int) func() {
	return func() { bot.Shown(bot.Ask("backup"), fmt.Sprintf("%[1]d of %[1]d backup", series)) }
}

// startTinyStacks starts the stacks from number $1 to number $2. Each has a folder and a volume, with one file in each.
// They have no network, because Docker has addresses for only about 30 networks.
const startTinyStacks = `for number in $(seq "$1" "$2"); do
	mkdir -p /opt/tiny$number; cd /opt/tiny$number
	echo 'services: {app: {image: app, stop_grace_period: 0s, network_mode: none, volumes: ["data:/data"]}}
volumes: {data: {}}' >compose.yaml
	docker compose up -d
	echo $number >/var/lib/docker/volumes/tiny${number}_data/_data/file
done`

// backupOfManyStacks backs up 5 stacks, and then 50.
func backupOfManyStacks(b *testing.B, f *figures) {
	bot := hostbot.Start(b, hostbot.Options{Program: f.bin, Hosts: 1, Systemd: "bookworm", Containers: true,
		Cluster: "backup: {sources: [{compose: all}]}"})
	n := bot.Nodes[0]
	n.AddComposeProgram("2.26")
	n.AddApplication()

	n.Run(startTinyStacks, "1", "5")
	var few []float64
	for range rounds() {
		few = append(few, n.ProcessorSeconds(backupOf(bot, 5)))
	}

	n.Run(startTinyStacks, "6", "50")
	for round := range rounds() {
		beside := f.growth.add("`backup` of 50 tiny stacks, the host's processor time", seconds, n.ProcessorSeconds(backupOf(bot, 50)))
		beside("5 stacks", few[round], tenfold)
	}
}

// backupOfManySources backs up 3 sources of one folder each, and then 30. The counts are the same each time, so there is one round.
func backupOfManySources(b *testing.B, f *figures) {
	withSources := func(number int) hostbot.Options {
		var sources []string
		for i := range number {
			sources = append(sources, fmt.Sprintf("{paths: /srv/site%d}", i))
		}
		cluster := "backup: {sources: [" + strings.Join(sources, ", ") + "]}"
		return hostbot.Options{Program: f.bin, Hosts: 1, Systemd: "bookworm", Cluster: cluster}
	}

	bot := hostbot.Start(b, withSources(3))
	n := bot.Nodes[0]
	n.Run(`for number in $(seq 0 29); do mkdir /srv/site$number; echo welcome >/srv/site$number/page; done`)
	few := n.CallsOfSudo(backupOf(bot, 3))

	bot.Reconfigure(withSources(30))
	many := n.CallsOfSudo(backupOf(bot, 30))
	f.growth.add("`backup` of 30 sources, calls of sudo", count, float64(many))("3 sources", float64(few), tenfold)
}

// snapshotWithPatterns sends 20,000 photos to restic, and leaves out their thumbnails with patterns that mean the same.
func snapshotWithPatterns(b *testing.B, f *figures) {
	copies := b.TempDir()
	without := func(pattern string) hostbot.Options {
		cluster := fmt.Sprintf("backup: {encrypt: false, fetch: %q, restic: {repository: /mnt/alsbot, password: for-the-bench}, "+
			"sources: [{paths: /srv/photos, incremental: true, exclude: %q}]}", copies, pattern)
		return hostbot.Options{Program: f.bin, Hosts: 1, Systemd: "bookworm", Cluster: cluster}
	}

	bot := hostbot.Start(b, without("*.thumb"))
	n := bot.Nodes[0]
	bot.Publish(hostbed.Main, n.DebianUpdates("bookworm", "restic")...)
	n.Run(`apt-get update; apt-get install -y --no-install-recommends restic
		mount -t tmpfs disk /mnt; RESTIC_PASSWORD=for-the-bench restic -r /mnt/alsbot init; mkdir /srv/photos; cd /srv/photos
		perl -e 'for $n (1 .. 20000) { mkdir $d = int $n / 100; for (qw(jpg thumb)) { open F, ">$d/$n.$_" or die; print F $n } }'`)
	backupOf(bot, 1)()

	night := func(pattern string) float64 {
		bot.Reconfigure(without(pattern))
		return n.ProcessorSeconds(backupOf(bot, 1))
	}
	for range rounds() {
		withPath := night("/srv/photos/*.thumb")
		beside := f.growth.add("20,000 photos to restic without `/srv/photos/*.thumb`, the host's processor time", seconds, withPath)
		beside("without `*.thumb`", night("*.thumb"), goal{most: 1.2})
	}
}
