//go:build full

package bench_test

import (
	"fmt"
	"strconv"
	"testing"

	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// automaticRepair measures how long a bad extension of PHP takes a site away under `os.on_failure: undo`. The roll has its default
// waits, and the extension comes with all updates that Debian has today for a server in use. nginx logs each answer by the host's clock.
func automaticRepair(b *testing.B, f *figures) {
	bot := hostbot.Start(b, hostbot.Options{Program: f.bin, Hosts: 1, InUse: true, Cluster: "os: {on_failure: undo}\n",
		Config: "approval: {effects: [destroy]}"})
	host := bot.Nodes[0]
	host.Write("/etc/nginx/conf.d/times.conf", "log_format times '$msec $host $status'; access_log /var/log/answers times;")
	host.Run("systemctl restart nginx")
	updates := host.DebianUpdates("bookworm")
	bot.Publish(hostbed.Security, append(updates, bot.Cart("2", false))...)
	bot.Shown(bot.Ask("os patch"), "outcome of the undo")
	const program = `$2 == site && $3 == 500 && !lost { lost = $1 } $2 == site && $3 == 200 && lost { print $1 - lost; exit }`
	down, err := strconv.ParseFloat(host.Run(`awk -v site="$1" "$2" /var/log/answers`, hostbed.Shop, program), 64)
	must(b, err)
	what := fmt.Sprintf("from the loss of a site to its return, with `os.on_failure: undo` and %d real updates", len(updates))
	f.updates.add(what, seconds, down)("five minutes", 300, goal{most: 1})
}
