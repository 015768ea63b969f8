package view

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestEveryApproverIsMentioned(t *testing.T) {
	approvers := []string{"U0ANN", "U0BOB", "U0CAT", "U0DAN", "U0EVE", "U0FAY", "S0LEADS"}
	mentions, err := json.Marshal(urgentMentionsOf(approvers))
	if err != nil {
		t.Fatal(err)
	}

	for _, id := range approvers {
		if !strings.Contains(string(mentions), id) {
			t.Errorf("%s is missing from %s", id, mentions)
		}
	}
}
