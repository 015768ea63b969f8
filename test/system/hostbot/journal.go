package hostbot

import (
	"slices"
	"strings"

	"alsbot/test/system/hostbed"
)

// Roll is the key roll for Options.Cluster. Its steps write to the journal, and a host is healthy unless it has the file Broken.
const Roll = `roll:
  drain:   [{name: leave the pool, run: [note, drain]}]
  healthy: [{name: it answers, run: [test, "!", -e, ` + Broken + `], patience: 1s}]
  undrain: [{name: join the pool, run: [note, undrain]}]
  observe: 2s
`

// Broken is the file that makes a host unhealthy.
const Broken = "/var/broken"

// keepJournal gives a node the command `note WORD`, and has the node note each boot.
func keepJournal(n *hostbed.Node) {
	n.Write("/usr/bin/note", "#!/bin/sh\necho \"$(date +%s%N) "+n.Name+" $1\" >>/var/log/notes\n")
	n.Run(`install -m 666 /dev/null /var/log/notes; echo 'note boot' >/etc/rc.local`)
}

// Journal returns what the hosts that are up have noted, in the order in which it happened, as in "web1 drain, web1 boot".
func (b *Bot) Journal() string {
	b.t.Helper()
	var notes []string
	for _, n := range b.Nodes {
		if n.Up() {
			notes = slices.AppendSeq(notes, strings.Lines(n.Run("cat /var/log/notes")))
		}
	}
	slices.Sort(notes)
	for i, note := range notes {
		_, notes[i], _ = strings.Cut(strings.TrimSpace(note), " ")
	}
	return strings.Join(notes, ", ")
}
