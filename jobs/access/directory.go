package access

import (
	"context"

	"alsbot/internal/model"
)

// Directory answers who is who in Slack, and which channels can be reached. If Slack doesn't answer, it returns an error and never
// an outdated answer.
type Directory interface {
	// Members returns the user IDs of a user group.
	Members(ctx context.Context, group string, f Freshness) ([]string, error)
	// Person returns who a user ID is.
	Person(ctx context.Context, user string, f Freshness) (Person, error)
	// Closed returns a clause that says why a channel accepts no messages. It returns "" if the last message was accepted.
	Closed(channel string) string
	// SharedAppWarning returns a warning if another program shares the Slack app and receives some of its commands, and otherwise "".
	SharedAppWarning() string
}

// Freshness says how old an answer of the directory may be.
type Freshness bool

// A Cached answer may be five minutes old, and serves requests that anyone can cause. A Fresh answer is looked up now, and confirms
// access before it is used for a change.
const (
	Cached Freshness = false
	Fresh  Freshness = true
)

// Person is what Slack knows of a user ID.
type Person struct {
	Membership Membership
	Name       string // the user name; "" if it is not known, or has odd characters
}

// Membership is the kind of account that a person has in alsbot's workspace, or in the organization that the workspace belongs to.
type Membership int

// The kinds of membership. The zero value gives no access.
const (
	Nobody      Membership = iota
	FullMember             // a member of alsbot's own workspace or organization
	NotLookedUp            // alsbot may not look people up, but the delivery named its workspace
	Guest
	Stranger // a member of another organization, through Slack Connect
	BotAccount
	Deactivated
)

// Counts reports whether the person has the rights that the config gives.
func (m Membership) Counts() bool { return m == FullMember || m == NotLookedUp }

// Refusal says why a person with this membership has no access at all. It returns nil if the person can have access.
func (m Membership) Refusal() *model.Refusal {
	what := "is unknown to Slack"
	switch m {
	case FullMember, NotLookedUp:
		return nil
	case Guest:
		what = "is a guest account"
	case Stranger:
		what = "belongs to another organization (Slack Connect)"
	case BotAccount:
		what = "is a bot"
	case Deactivated:
		what = "is deactivated"
	case Nobody:
	}

	return &model.Refusal{Text: "Your Slack account " + what +
		", and only full members of alsbot's own workspace can use alsbot. Nothing changed",
		Next: model.Advise("Ask a full member of the workspace")}
}
