//go:build full

package bench_test

import (
	"fmt"
	"strconv"
	"testing"

	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// automaticRepair measures how long a bad update takes a service away under `os.on_failure: undo`. The roll has its default waits, and
// the update comes with all that Debian has today. The service notes each of its starts by the host's clock.
func automaticRepair(b *testing.B, f *figures) {
	const suite = "bookworm"
	shop := func(version, command string) hostbed.Package {
		return hostbed.Package{Name: "shop", Version: version,
			Postinst: "systemctl daemon-reload; systemctl enable shop; systemctl restart shop || true",
			Contents: map[string]string{
				"/usr/lib/shop/serve":                  "date +%s.%N >>/var/shop." + version + "; " + command + "\n",
				"/usr/lib/systemd/system/shop.service": "[Service]\nExecStart=/bin/sh /usr/lib/shop/serve\n[Install]\nWantedBy=multi-user.target\n",
			}}
	}
	bot := hostbot.Start(b, hostbot.Options{Program: f.bin, Hosts: 1, Systemd: suite, Servers: true, Cluster: "os: {on_failure: undo}\n",
		Config: "approval: {effects: [destroy]}"})
	host := bot.Nodes[0]
	bot.Install(shop("1", "exec sleep infinity"))
	updates := host.DebianUpdates(suite)
	bot.Publish(hostbed.Security, append(updates, shop("2", "exit 1"))...)

	bot.Shown(bot.Ask("os patch"), "outcome of the undo")
	host.Run("systemctl is-active shop")
	down, err := strconv.ParseFloat(host.Run(`awk -v lost="$(head -n 1 /var/shop.2)" '{ back = $1 } END { print back - lost }' /var/shop.1`), 64)
	must(b, err)
	what := fmt.Sprintf("from the loss of a service to its return, with `os.on_failure: undo` and %d real updates", len(updates))
	f.add(what, seconds, down)("three minutes", 180, goal{most: 1})
}
