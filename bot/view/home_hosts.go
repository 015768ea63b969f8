package view

import (
	"fmt"

	"alsbot/bot/phrase"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// maxHomeHosts is how many hosts of a cluster get a row on the Home tab.
const maxHomeHosts = 8

// hostLines returns the Home tab's row for each host of a cluster of plain hosts, the worst first. A row has the host's state and when it
// was last patched and backed up. In a large cluster, the hosts that work are only counted.
func (c clusterHealth) hostLines(card *card) (lines [][]span) {
	worst, workingCount, omittedCount := c.health.List.Hosts(maxHomeHosts)
	for _, host := range worst {
		line := []span{card.text(host.Icon + " "), card.bold(host.Name), card.text("  " + phrase.Shorten(host.State, maxRowText))}
		if host.Fixes != "" {
			line = append(line, card.text(" · "+host.Fixes))
		}
		if !host.Patched.IsZero() {
			line = append(line, card.text(" · patched "), ago(host.Patched))
		}
		if !host.BackedUp.IsZero() {
			line = append(line, card.text(" · backup "), ago(host.BackedUp))
		}

		lines = append(lines, line)
	}

	if omittedCount > 0 {
		lines = append(lines, []span{card.text(fmt.Sprintf(moreHosts, prose.Count(omittedCount, "more host"), c.Name))})
	}
	if workingCount > 0 {
		lines = append(lines, []span{card.text(model.IconGood + " " + prose.CountAs(workingCount, "host works", "hosts work"))})
	}

	return lines
}
