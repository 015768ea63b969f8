//go:build full

package databases

import (
	"fmt"
	"strings"
	"testing"

	"alsbot/internal/runs"
)

func TestEachSourceCostsTheSameFewCallsOfSudo(t *testing.T) {
	sites := func(count int) string {
		var sources []string
		for n := range count {
			sources = append(sources, fmt.Sprintf("{paths: /srv/site%d}", n))
		}
		return "sources: [" + strings.Join(sources, ", ") + "]"
	}
	s := newSite(t, 1, sites(2))
	// Each site has a link to the next one, so its script needs to know the other sources.
	s.web1.Run(`for n in 0 1 2 3 4 5; do
		mkdir /srv/site$n; cd /srv/site$n; echo welcome >page; ln -s /srv/site$(((n + 1) % 6)) next
	done`)
	few := s.web1.CallsOfSudo(func() { s.do("backup", runs.Unconfirmed, "lead to: ./srv/site1/next -> /srv/site2.\\.") })

	s.Reconfigure(options(1, sites(6)))
	many := s.web1.CallsOfSudo(func() { s.do("backup", runs.Succeeded) })

	// The slack is for a check of the host that happens to run meanwhile.
	const addedSources, mostForEach, slack = 4, 4, 3
	if few == 0 || many-few > addedSources*mostForEach+slack {
		t.Errorf("2 sources take %d calls of sudo, and 6 take %d", few, many)
	}
}
