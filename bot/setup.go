package bot

import (
	"strings"

	"alsbot/bot/setupchat"
)

// isForSetup reports whether a command begins with the word "setup", like the line with the one-time code that `alsbot setup` asks for.
// It reports false if the config defines a command whose name begins with that word, because the text may then mean that command.
func (s *services) isForSetup(text string) bool {
	if !beginsWithSetupVerb(text) {
		return false
	}

	for _, op := range s.engine.Commands() {
		if beginsWithSetupVerb(op.Name) {
			return false
		}
	}

	return true
}

func beginsWithSetupVerb(text string) bool {
	words := strings.Fields(text)
	return len(words) > 0 && strings.EqualFold(words[0], setupchat.Verb)
}
