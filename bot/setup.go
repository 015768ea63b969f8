package bot

import (
	"strings"

	"alsbot/bot/setupchat"
)

// isForSetup reports whether a text is the line that `alsbot setup` asks for. If the name of a procedure begins with the same word,
// the text is taken for that procedure instead.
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
