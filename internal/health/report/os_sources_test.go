package report

import (
	"testing"

	"alsbot/internal/model"
)

func TestASourceInDoubtNeverReadsAsNoSecurityUpdates(t *testing.T) {
	for want, node := range map[string]model.OSNode{
		"updates from Acme are waiting, and may be security updates; 1 other update": {Node: "web1", Other: 1, Unsorted: []string{"Acme"}},
		"updates unknown (web1 couldn't refresh acme.example)":                       {Node: "web1", Unrefreshed: []string{"acme.example"}},
	} {
		var updates Updates
		updates.add(node)
		if got := updates.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
