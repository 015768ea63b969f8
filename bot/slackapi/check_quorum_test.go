package slackapi

import (
	"strings"
	"testing"

	"alsbot/internal/config"
)

func TestCheckFindsAQuorumThatAUserGroupCannotReach(t *testing.T) {
	three := 3
	strict := func(name string, approvers ...string) config.Cluster {
		return config.Cluster{Name: name, Core: name + ":22", Access: config.Access{Approver: approvers},
			Approval: config.OwnApproval{Quorum: &three}}
	}
	cfg := &config.Config{
		Access: config.Access{Approver: []string{"S0LEADS"}}, Approval: config.Approval{Effects: []string{"restart"}, Quorum: 1},
		Clusters: []config.Cluster{{Name: "dev", Core: "dev:22"}, strict("prod", "S0LEADS", "U0BOB"), strict("enough", "S0LEADS", "U0DAN"),
			strict("everybody", "*"), strict("unknown", "S0OTHER", "U0BOB")},
	}
	found := checkQuorums(cfg, map[string][]string{"S0LEADS": {"U0BOB", "U0CAT"}}, nil)
	if len(found) != 1 || found[0].What != "slack approvers of @prod" || !strings.Contains(found[0].Text, "only 2 approvers") {
		t.Errorf("found %+v", found)
	}
}
