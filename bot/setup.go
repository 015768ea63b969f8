package bot

import (
	"slices"
	"strings"

	"alsbot/bot/setupchat"
	"alsbot/internal/model"
)

// isForSetup reports whether a text is the line that `alsbot setup` asks for. A procedure that begins with the same word wins.
func (s *services) isForSetup(text string) bool {
	begins := func(text string) bool {
		words := strings.Fields(text)
		return len(words) > 0 && strings.EqualFold(words[0], setupchat.Verb)
	}
	return begins(text) && !slices.ContainsFunc(s.engine.Commands(), func(op model.Operation) bool { return begins(op.Name) })
}
