package bot_test

import (
	"fmt"
	"strings"
	"testing"

	"alsbot/bot/slackapi"
	"alsbot/sim/workspace"
)

// failures returns the errors of a check, a line each.
func failures(found []slackapi.CheckResult) (lines string) {
	for _, f := range found {
		if f.Err != nil {
			lines += f.Err.Error() + "\n"
		}
	}
	return lines
}

// On Enterprise Grid alsbot works in one workspace. If it is installed for the organization, check,
// the bot's health and the answer to a command all say so.
func TestEnterpriseGrid(t *testing.T) {
	t.Parallel()
	for _, orgWide := range []bool{false, true} {
		s := newStageWith(t, stageOptions{tune: quickRetries, workspace: func(o *workspace.Options) { o.Org, o.OrgWide = "E0ORG", orgWide }})
		ack, err := s.ws.Say(s.ctx, ann, prod, "/als status")
		if err != nil || strings.Contains(ack.Text, "heard status") == orgWide {
			t.Errorf("for the organization %v: the answer is %q, %v", orgWide, ack.Text, err)
		}
		for _, said := range []string{ack.Text, failures(s.client.Check(s.ctx, s.cfg, true)), fmt.Sprint(s.bot.Posts())} {
			if strings.Contains(said, "install it in one workspace") != orgWide {
				t.Errorf("for the organization %v: %q", orgWide, said)
			}
		}
	}
}
