package access

import (
	"context"

	"alsbot/als"
)

// Directory answers who is who in Slack, and who can be reached there. Without an
// answer of Slack it returns an error, and never an old answer.
type Directory interface {
	// Members returns the user IDs of a user group.
	Members(ctx context.Context, group string, f Freshness) ([]string, error)
	// Person returns who a user ID is.
	Person(ctx context.Context, user string, f Freshness) (Person, error)
	// Closed says, as a clause, that a channel takes no messages and why; "" if it
	// took the last one.
	Closed(channel string) string
	// Company says that another program gets a part of what people type; "" if none
	// is known to.
	Company() string
}

// Freshness says how old an answer of the directory may be.
type Freshness bool

// An answer is Cached for five minutes, for what anyone can cause. A Fresh one is
// looked up now, for people who had rights before.
const (
	Cached Freshness = false
	Fresh  Freshness = true
)

// Person is what Slack knows of a user ID.
type Person struct {
	Standing Standing
	Name     string // the user name; "" if it is not known, or has odd characters
}

// Standing is what a person is in alsbot's own workspace, or in the
// organization that the workspace belongs to.
type Standing int

// The standings. The zero value counts for nobody.
const (
	Nobody      Standing = iota
	FullMember           // of alsbot's own workspace or organization
	NotLookedUp          // Slack does not let alsbot look people up; the delivery named alsbot's workspace
	Guest
	Stranger // of another organization, by Slack Connect
	BotAccount
	Deactivated
)

// Counts reports whether the person has the rights that the config gives.
func (s Standing) Counts() bool { return s == FullMember || s == NotLookedUp }

// Refusal says why a person has no rights at all; nil if the person can have
// some.
func (s Standing) Refusal() *als.Refusal {
	what := "is unknown to Slack"
	switch s {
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
	return &als.Refusal{Text: "Your Slack account " + what +
		", and only full members of alsbot's own workspace can use alsbot. Nothing changed",
		Next: als.Advise("Ask a full member of the workspace")}
}
