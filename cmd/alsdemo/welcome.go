package main

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"

	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

// These are the names of the two paths through the demo.
const hostsPath, alsPath = "hosts", "als"

// paths are the choice with which the list "Try this" begins. Their hints are in the order of docs/tutorial.md.
// The page turns everything from the first slash on into a button, so a command has to come last in its hint.
var paths = []workspace.Path{
	{Name: hostsPath, Label: "Debian or Ubuntu servers", Channel: scene.Web, Hints: []string{
		"As Ann in #web, ask which servers lack the fix for a vulnerability: /als os status CVE-2026-1234 @all",
		"List all updates that wait on the three hosts of @web: /als os status @web",
		"See the late fix in the daily report: /als daily @web",
		"In #web-staging, patch the staging host, which needs no approval: /als os patch @web-staging",
		"Press “Break web2” below. Then press “Do the same on…” in the result, choose @web, and request approval.",
		"As Bob in #approvals, press “Approve” and confirm.",
		"The roll stops at web2. Press “Repair web2” below. As Ann, press “Retry” in #web-staging, and approve again as Bob.",
		"When the roll has ended, ask again: /als os status CVE-2026-1234 @all",
		"As Bob, list what each host got. A CSV file arrives under “alsbot” in the sidebar: /als changes --hosts",
		"Press “Replace a library” below. As Ann in #web, have nginx restarted, and approve as Bob: /als os patch @web",
		"Press “Add 40 hosts” below. One of them is dead. As Ann, patch the others, ten at once, and approve as Bob: /als os patch @fleet",
		"Press “Publish a bad update” below. As Ann in #web, install it, and approve as Bob: /als os patch @web",
		"The roll stops at web1. As Ann in #web, press “Undo on web1”, and approve as Bob. The bad version then stays held back.",
		"Press “Publish a bad update” again. As Ann in #web-staging, watch alsbot undo it by itself: /als os patch @web-staging",
		"Press “Delete the orders” below. As Ann in #web, get them back, and approve as Bob: /als restore latest --of shop @web",
		"As Ann in #web, back up the shop's database, and its files on each host: /als backup @web",
		"Test that those backups can be restored: /als backups rehearse latest @web",
		"Get web2's files back, and approve as Bob: /als restore latest --node web2 @web",
		"As Ann in #web-staging, give staging the update of tzdata too: /als os patch tzdata @web-staging",
		"In #web, take only the updates that run on staging, and approve as Bob: /als os patch --all --tested-on web-staging @web",
		"Press “Skip to the patch night” below. The weekly schedule asks for what staging has tested. Approve as Bob, and watch #web.",
	}},
	{Name: alsPath, Label: "ALS or Stackato", Channel: scene.Prod, Hints: []string{
		"As Ann in #prod, see which patches are missing: /als patch status @prod",
		"Request the missing patch: /als patch install @prod --reason \"monthly patches\"",
		"As Bob in #approvals, press “Approve” and confirm. The result appears in #prod.",
		"As Ann in #prod, make a backup: /als export cluster @prod",
		"Restore the backup, and approve the request as Bob: /als restore latest @prod",
		"As Ann in #staging, patch the staging cluster, which needs no approval: /als patch install @staging",
		"Press “Do the same on…” in the result, choose @prod-us, and request approval.",
		"As Bob, list all changes. A CSV file arrives under “alsbot” in the sidebar: /als changes",
		"As Ann, restart a role on two clusters, one after the other. Bob approves each cluster: /als restart router @production",
		"Press “The core loses its power”. alsbot reports the outage in #prod within half a minute. Then restore the power.",
		"Cut the core's power during a patch. alsbot reports that the result is unknown, and tells you what to do next. " +
			"Then restore the power.",
	}},
}

// sharedHints follow the hints of either path.
var sharedHints = []string{
	"While a command runs, press “Kill the bot” and then “Start the bot”. The run continues, and the command runs only once.",
	"List all commands: /als help",
}

const welcome = `
alsbot's demo is at %[1]s

Open this address in a browser. The clusters and the Slack workspace are simulated.
Choose what you run, and type its first command as Ann:
  Debian or Ubuntu servers, in #web:  /als os status CVE-2026-1234 @all
  ALS or Stackato, in #prod:          /als patch status @prod
The list "Try this" on the page has the next steps. The tutorial explains them: %[6]s

If your browser is on another computer, run this command there, and open http://127.0.0.1:%[2]s
  ssh -N -L %[2]s:%[3]s USER@THIS-SERVER

To give the bot a command from another terminal on this computer:
  alsbot --config %[4]s do os status @web

The bot's log is %[5]s
Press Ctrl-C to end the demo and remove its files.
`

// welcome returns what the demo prints when it is ready.
func (d *director) welcome() string {
	url := d.scene.Workspace.URL()
	address := strings.TrimPrefix(url, "http://")
	_, port, _ := net.SplitHostPort(address) // The address is that of a listener, so it has a port.
	return fmt.Sprintf(welcome, url, port, address, d.scene.Config, filepath.Join(d.dir, "alsbot.log"), tutorialPath())
}

// tutorialPath returns where the tutorial is installed, or else its path in a clone.
func tutorialPath() string {
	const page = "docs/tutorial.md"
	self, err := os.Executable()
	if err != nil {
		return page
	}
	installed := filepath.Join(filepath.Dir(self), "..", "share", "doc", "alsbot", page)
	if _, err := os.Stat(installed); err != nil {
		return page
	}
	return installed
}
