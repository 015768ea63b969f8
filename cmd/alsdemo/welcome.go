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

// paths are the two lists of "Try this". The page opens on the first. Their hints are in the order of docs/tutorial.md.
// The page turns everything from the first slash on into a button, so a command has to come last in its hint.
var paths = []workspace.Path{
	{Name: alsPath, Label: "ALS or Stackato", Channel: scene.Prod, Hints: []string{
		"As Ann in #prod, see which patches are missing: /als patch status",
		"Request the missing patch: /als patch install --reason \"monthly patches\"",
		"As Bob in #approvals, press “Approve” and confirm. The result appears in #prod.",
		"As Ann in #prod, make a backup. kato's own words work too: /als kato data export --cluster",
		"Restore the backup, and approve the request as Bob: /als restore latest",
		"As Ann in #staging, patch the staging cluster, which needs no approval: /als patch install",
		"Press “Do the same on…” in the result, choose @prod-us, and request approval.",
		"As Bob, list all changes. A CSV file arrives under “alsbot” in the sidebar: /als changes",
		"As Ann, restart a role on two clusters, one after the other. Bob approves each cluster: /als restart router @production",
		"Press “The core loses its power”. alsbot reports the outage in #prod within half a minute. Then restore the power.",
		"Cut the core's power during a patch. alsbot reports that the result is unknown, and tells you what to do next. " +
			"Then restore the power.",
	}},
	{Name: hostsPath, Label: "Debian or Ubuntu", Channel: scene.Web, Hints: []string{
		"As Ann in #web, see how the hosts of both clusters are: /als status",
		"Ask which of them lack the fix for a vulnerability: /als os status CVE-2026-1234",
		"Patch the staging host, which needs no approval. Press “Patch @web-staging” in the answer: /als os patch",
		"Press “Break web2” below. Then press “Install on @web now” in the result.",
		"As Bob in #web, press “Approve” and confirm. The request becomes the progress.",
		"The roll stops at web2. Press “Repair web2” below. As Ann, press “Retry”, and approve again as Bob.",
		"When the roll has ended, ask again: /als os status CVE-2026-1234",
		"As Bob, list what each host got. A CSV file arrives under “alsbot” in the sidebar: /als changes --hosts",
		"Press “Replace a library” below. As Ann, have nginx restarted, and approve as Bob: /als os patch @web",
		"Press “Publish a bad update” below. As Ann, install it, and approve as Bob: /als os patch @web",
		"The roll stops at web1. As Ann, press “Undo on web1”, and approve as Bob. The bad version then stays held back.",
		"Press “Publish a bad update” again. As Ann, watch alsbot undo it on staging by itself: /als os patch @web-staging",
		"Press “Delete the orders” below. As Ann, get them back, and approve as Bob: /als restore latest --of shop @web",
		"Press “Delete a file” below. As Ann, get it back with the form: /als restore",
		"Back up the shop's database, and its files on each host: /als backup @web",
		"Test that those backups can be restored: /als backups rehearse latest @web",
		"See which Compose stacks have a new image: /als stacks status @web",
		"Back the wiki up and give it that image, and approve as Bob: /als stacks update @web",
		"Press “Publish a bad image” below. As Ann, watch alsbot undo it on staging by itself: /als stacks update @web-staging",
		"Press “Publish a bad migration” below, and update staging again. The first button brings the data back: " +
			"/als stacks update @web-staging",
		"Give staging the update of tzdata too: /als os patch tzdata @web-staging",
		"Take only the updates that run on staging, and approve as Bob: /als os patch --all --tested-on web-staging @web",
		"Press “Skip to the patch night” below. The weekly schedule asks for what staging has tested. Approve as Bob, and watch #web.",
		"Press “Add 40 hosts” below. One of them is dead. As Ann, patch the others, ten at once, and approve as Bob: /als os patch @fleet",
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
  alsbot --config %[4]s os status @web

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
