package view

import (
	"fmt"

	"alsbot/bot/phrase"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// maxHomeHosts is how many hosts of a cluster get a row on the Home tab.
const maxHomeHosts = 8

// hostLines returns a row for each plain host, the worst first. Of a large cluster, the hosts that work are counted.
func (c clusterHealth) hostLines(card *card) (lines [][]span) {
	worst, working, others := c.health.List.Hosts(maxHomeHosts)
	for _, h := range worst {
		line := []span{card.text(h.Icon + " "), card.bold(h.Name), card.text("  " + phrase.Shorten(h.State, maxRowText))}
		if h.Fixes != "" {
			line = append(line, card.text(" · "+h.Fixes))
		}
		if !h.Patched.IsZero() {
			line = append(line, card.text(" · patched "), ago(h.Patched))
		}
		if !h.BackedUp.IsZero() {
			line = append(line, card.text(" · backup "), ago(h.BackedUp))
		}

		lines = append(lines, line)
	}

	if others > 0 {
		lines = append(lines, []span{card.text(fmt.Sprintf(moreHosts, prose.Count(others, "more host"), c.Name))})
	}
	if working > 0 {
		lines = append(lines, []span{card.text(model.IconGood + " " + prose.CountAs(working, "host works", "hosts work"))})
	}

	return lines
}
