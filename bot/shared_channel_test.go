package bot_test

import (
	"context"
	"slices"
	"testing"

	"alsbot/jobs/access"
	"alsbot/sim/workspace"
)

// Members are answered in a shared channel, whichever workspace has created it, and also with "Also send to channel".
func TestASharedChannelAdmitsOnlyMembers(t *testing.T) {
	t.Parallel()
	const stranger = "U0STR"
	type reply func(*workspace.Workspace, context.Context, string, string, string, string) (workspace.Ack, error)
	for name, c := range map[string]struct {
		org, creator   string
		withoutLookups bool
	}{
		"our channel":               {},
		"a sister's channel":        {org: "E0ORG", creator: "T0SISTER"},
		"the stranger's channel":    {creator: "T0OTHER"},
		"our channel, no lookups":   {withoutLookups: true},
		"their channel, no lookups": {creator: "T0OTHER", withoutLookups: true},
	} {
		for how, say := range map[string]reply{"reply": (*workspace.Workspace).SayInThread, "broadcast": (*workspace.Workspace).Broadcast} {
			t.Run(name+", "+how, func(t *testing.T) {
				t.Parallel()
				s := newStageWith(t, stageOptions{tune: quickRetries, workspace: func(o *workspace.Options) {
					o.Org = c.org
					o.Channels[0].Team, o.Channels[0].ExtShared = c.creator, true
					o.Users = append(o.Users, workspace.User{ID: stranger, Name: "stranger", Team: "T0OTHER"})
					o.Scopes = slices.DeleteFunc(o.Scopes, func(scope string) bool { return c.withoutLookups && scope == "users:read" })
				}})
				root, err := s.ws.Say(s.ctx, ben, prod, "Is the shop down?")
				if err != nil {
					t.Fatal(err)
				}
				for _, user := range []string{stranger, ann} {
					// The lookup of a sender has a short time limit, which a busy machine would exceed.
					if _, err := s.client.Person(s.ctx, user, access.Cached); err != nil {
						t.Fatal(err)
					}
					if _, err := say(s.ws, s.ctx, user, prod, root.TS, "@alsbot status"); err != nil {
						t.Fatal(err)
					}
				}
				s.toldPrivately(stranger, strangerWords)
				if !c.withoutLookups {
					s.until("the member is heard", func() bool { return len(s.engine.asks()) > 0 })
				}
				for _, ask := range s.engine.asks() {
					if ask.By.ID != ann || ask.Text != "status" || ask.Origin.Thread != root.TS {
						t.Errorf("the engine was asked %+v", ask)
					}
				}
			})
		}
	}
}
