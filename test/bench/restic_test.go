//go:build full

package bench_test

import (
	"fmt"
	"strconv"
	"testing"

	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// fillTree writes each nth of some files with 21 KiB of random bytes.
const fillTree = `cd /srv/tree; perl -e '($files, $nth) = @ARGV; open R, "/dev/urandom";
	for ($n = 0; $n < $files; $n += $nth) { mkdir $d = int $n / 100; read R, $b, 21475; open F, ">$d/$n" or die; print F $b }' "$1" "$2"`

// nightOfALargeTree backs up 2 GiB in 100,000 files, of which 1 % has changed, beside the same commands of restic by hand.
func nightOfALargeTree(b *testing.B, f *figures) {
	cluster := fmt.Sprintf("backup: {encrypt: false, fetch: %q, restic: {repository: /mnt/alsbot, password: for-the-bench}, "+
		"sources: [{paths: /srv/tree, incremental: true}]}", b.TempDir())
	bot := hostbot.Start(b, hostbot.Options{Program: f.bin, Hosts: 1, Systemd: "bookworm", Cluster: cluster})
	n := bot.Nodes[0]
	bot.Publish(hostbed.Main, n.DebianUpdates("bookworm", "restic")...)
	const restic = "export HOME=/root RESTIC_PASSWORD=for-the-bench RESTIC_REPOSITORY=/mnt/hand; "
	n.Run(restic + `apt-get update; apt-get install -y --no-install-recommends restic; mkdir /srv/tree
		for disk in /srv/tree /mnt; do mount -t tmpfs -o size=6g,nr_inodes=1m disk $disk; done; restic init; restic -r /mnt/alsbot init`)
	bytesIn := func(dir string) float64 {
		bytes, err := strconv.ParseFloat(n.Run(`du -sb "$1" | cut -f 1`, dir), 64)
		must(b, err)
		return bytes
	}
	night := func() (took, memory float64) {
		bot.Restart()
		took = timed(1, func() { bot.Shown(bot.Ask("backup"), "1 of 1 backup verified") })
		return took, peakMemoryOf(b, bot)
	}
	const byHand = restic + `restic cat config; restic unlock; restic backup -q /srv/tree; restic list snapshots; restic check -q`
	n.Run(fillTree, "100", "1")
	_, small := night()
	n.Run(fillTree, "100000", "1")
	night()
	n.Run(byHand)
	for range rounds() {
		n.Run(fillTree, "100000", "100")
		ours, theirs := bytesIn("/mnt/alsbot"), bytesIn("/mnt/hand")
		took, memory := night()
		f.backups.add("a night of 2 GiB in 100,000 files with restic, 1 % changed", seconds, took)(
			"1.2 times its commands by hand, and 5 s", 1.2*timed(1, func() { n.Run(byHand) })+5, goal{most: 1})
		f.sizes.add("the growth of restic's repository in a night", size, bytesIn("/mnt/alsbot")-ours)(
			"restic by hand", bytesIn("/mnt/hand")-theirs, goal{most: 1.1})
		f.sizes.add("… room on the host", size, bytesIn("/var/cache/restic")+bytesIn("/var/backups/alsbot"))(
			"the cache of restic by hand", bytesIn("/root/.cache/restic"), goal{most: 1.05})
		f.sizes.add("… memory during that backup", size, memory)("the same with 100 files", small, goal{most: 1.05})
	}
}
