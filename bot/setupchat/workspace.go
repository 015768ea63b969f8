package setupchat

import "context"

// Verb is the word between the slash command and the one-time code.
const Verb = "setup"

// Workspace is an open connection to Slack. Its names and errors are safe for a terminal, and contain no token.
type Workspace interface {
	Name() string
	// Commands delivers each slash command once. Slack already got its acknowledgement.
	Commands() <-chan Command
	// Typist returns the name of the person who typed a command. It fails unless the person can have access.
	Typist(ctx context.Context, c Command) (string, error)
	// Colleague returns the name of a mentioned user or user group. It fails unless somebody besides the typist can get access by id.
	Colleague(ctx context.Context, c Command, id string) (string, error)
	// Announce posts a text in the command's channel. It fails if alsbot can't work there.
	Announce(ctx context.Context, c Command, text string) (Channel, error)
	// Answer shows a text only to the person who typed a command.
	Answer(ctx context.Context, c Command, text string) error
	// Ready returns nil if commands can arrive, and otherwise the reason why they can't.
	Ready() error
	Close()
}

// Command is a slash command as Slack delivers it. Its texts aren't safe for a terminal.
type Command struct {
	User, Channel, ChannelName, ResponseURL string
	IsForeign                               bool     // The command was typed in another workspace.
	Slash                                   string   // Slash is the command itself, such as /als.
	Mentions                                []string // Mentions contains the IDs of the mentioned users and user groups.
	Text                                    string   // Text is what was typed besides those mentions.
}

// Channel is a channel in which alsbot can post.
type Channel struct {
	Name    string // Name has no #. It is the channel's ID if Slack hides the name.
	Warning string // Warning consists of whole sentences, or is empty.
}
