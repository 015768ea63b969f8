package main

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
)

// hints are the list "Try this" on the page, in the order of docs/tutorial.md.
// The page turns everything from the first slash on into a button, so a command has to come last.
var hints = []string{
	"As Ann in #prod, see which patches are missing: /als patch status @prod",
	"Request the missing patch: /als patch install @prod --reason \"monthly patches\"",
	"As Bob in #approvals, press “Approve” and confirm. The result appears in #prod.",
	"As Ann in #prod, make a backup: /als export cluster @prod",
	"Restore the backup, and approve the request as Bob: /als restore latest @prod",
	"As Ann in #web, list the updates of three Ubuntu hosts: /als os status @web",
	"Press “Break web2” below. Then request the updates, and approve the request as Bob: /als os patch @web",
	"The roll stops at web2. Press “Repair web2” below, press “Retry” in #web, and approve again as Bob.",
	"Press “Replace a library” below. Then have nginx restarted, and approve the request as Bob: /als os patch @web",
	"Press “Add 40 hosts” below. One of them is dead. Patch the others, ten at once, and approve as Bob: /als os patch @fleet",
	"As Ann in #staging, patch the staging cluster, which needs no approval: /als patch install @staging",
	"Press “Do the same on…” in the result, choose @prod-us, and request approval.",
	"As Bob, list all changes. A CSV file arrives under “alsbot” in the sidebar: /als changes",
	"As Ann, restart a role on two clusters, one after the other. Bob approves each cluster: /als restart router @production",
	"While a command runs, press “Kill the bot” and then “Start the bot”. The run continues, and the command runs only once.",
	"Press “The core loses its power”. alsbot reports the outage in #prod within half a minute. Then restore the power.",
	"Cut the core's power during a patch. alsbot reports that the result is unknown, and tells you what to do next. " +
		"Then restore the power.",
	"List all commands: /als help",
}

const welcome = `
alsbot's demo is at %[1]s

Open this address in a browser. The clusters and the Slack workspace are simulated.
As Ann in #prod, type:  /als patch status @prod
The list "Try this" on the page has the next steps. The tutorial explains them: %[6]s

If your browser is on another computer, run this command there, and open http://127.0.0.1:%[2]s
  ssh -N -L %[2]s:%[3]s USER@THIS-SERVER

To give the bot a command from another terminal on this computer:
  alsbot --config %[4]s do patch status @prod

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
