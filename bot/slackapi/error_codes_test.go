package slackapi

import "testing"

func TestAChannelThatRefusesIsALastingFault(t *testing.T) {
	for _, code := range []string{"not_in_channel", "channel_not_found", "is_archived", "is_inactive", "no_permission"} {
		if scope := (Failure{Code: code}).Scope(); scope != ScopeChannel {
			t.Errorf("%s has the scope %v", code, scope)
		}
		if Advice(code) == "Slack says "+code {
			t.Errorf("%s has no advice", code)
		}
	}
}
