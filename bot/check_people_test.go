package bot_test

import (
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/sim/workspace"
)

func TestCheckNamesPeopleWithoutAccess(t *testing.T) {
	t.Parallel()
	s := newStageWith(t, stageOptions{workspace: func(o *workspace.Options) {
		o.Users = append(o.Users, workspace.User{ID: "U0GUS", Name: "gus", Guest: true}, workspace.User{ID: "U0OLD", Name: "old", Deleted: true})
		o.Groups = append(o.Groups, workspace.Group{ID: "S0GONE", Handle: "gone", Members: []string{"U0OLD"}})
	}})
	cfg := *s.cfg
	cfg.Approval = config.Approval{Effects: []string{"restart"}, Quorum: 1}
	warnsOf := func(wants ...string) {
		t.Helper()
		var got []string
		for _, f := range s.client.Check(s.ctx, &cfg, true) {
			if f.Err != nil {
				t.Errorf("the check fails: %+v", f)
			} else if f.Warn {
				got = append(got, f.Text)
			}
		}
		if len(got) != len(wants) {
			t.Fatalf("got %q, want %q", got, wants)
		}
		for i, want := range wants {
			if !strings.Contains(got[i], want) {
				t.Errorf("%q lacks %q", got[i], want)
			}
		}
	}
	cfg.Access = config.Access{Viewer: []string{"*"}, Operator: []string{ann}, Approver: []string{"U0GUS", "U0OLD", "U0TYPO"}}
	warnsOf("@gus is a guest", "@old is deactivated", "U0TYPO is unknown", "nobody can approve")
	cfg.Access.Approver = []string{"S0GONE"}
	warnsOf("user group S0GONE", "nobody can approve")
	cfg.Access.Approver = []string{ann, "U0GUS"}
	warnsOf("access.approver", "their own requests")
	cfg.Approval.Self = true
	warnsOf("@gus")
	cfg.Approval.Self = false
	cfg.Access.Approver = []string{"S0LEADS"}
	warnsOf()
	cfg.Access.Operator = []string{ann, workspace.BotUser}
	cfg.Admin.Users = map[string]string{"ann": "U0AMM"}
	warnsOf("is a bot", "admin.users.ann")
	s.ws.Fail("users.info", 1, workspace.Refused("fatal_error"))
	warnsOf("not checked")
}
