package bot

import (
	"context"
	"slices"
	"strings"

	"alsbot/bot/chat"
	"alsbot/bot/setupchat"
	"alsbot/internal/config"
	"alsbot/internal/model"
)

// OpenForSetup connects `alsbot setup` to Slack in Socket Mode.
func OpenForSetup(ctx context.Context, cfg config.Slack) (chat.Workspace, error) {
	return setupchat.Open(ctx, cfg)
}

// isForSetup reports whether a text is the line that `alsbot setup` asks for. A procedure that begins with the same word wins.
func (s *services) isForSetup(text string) bool {
	begins := func(text string) bool {
		words := strings.Fields(text)
		return len(words) > 0 && strings.EqualFold(words[0], chat.Verb)
	}
	return begins(text) && !slices.ContainsFunc(s.engine.Commands(), func(op model.Operation) bool { return begins(op.Name) })
}
