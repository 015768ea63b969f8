package builtin

import (
	"context"
	"log/slog"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
)

// A procedure that has left the config may have been for operators only.
func TestTheOutputOfARemovedCommandNeedsAnOperatorOfEachCluster(t *testing.T) {
	cfg := &config.Config{Clusters: []config.Cluster{
		{Name: "staging", Access: config.Access{Operator: []string{"U0ANN", "U0DAN"}}},
		{Name: "prod", Access: config.Access{Operator: []string{"U0ANN"}, Viewer: []string{"U0DAN"}}},
	}}
	h := &Handler{Config: cfg, Rights: &access.Rights{Config: cfg, Directory: workspace{}, Log: slog.New(slog.DiscardHandler)}}
	read := runs.Run{Effect: model.Read, Request: model.Request{Operation: "removed", Group: "all"},
		Members: []runs.Member{{Cluster: "staging"}, {Cluster: "prod"}}}

	for user, wantAllowed := range map[string]bool{"U0ANN": true, "U0DAN": false} {
		err := h.authorizeOutput(t.Context(), runs.Principal{Source: runs.FromSlack, ID: user}, read)
		if (err == nil) != wantAllowed {
			t.Errorf("%s gets the error %v", user, err)
		}
	}
}

// workspace is a directory in which everybody is a full member.
type workspace struct{ access.Directory }

func (workspace) Person(context.Context, string, access.Freshness) (access.Person, error) {
	return access.Person{Membership: access.FullMember}, nil
}
