package grammar

import (
	"strings"

	"alsbot/internal/model"
)

// hasLostName reports whether Slack turned a word into a mention that may have been a cluster's name. For example, @prod arrives as <@U123>
// if a person has that name. Guessing the command without that word would aim it at another cluster.
func hasLostName(words []word) bool {
	for i, w := range words {
		isPerson := i > 0 && strings.TrimPrefix(words[i-1].text, "--") == "by" // After --by, a mention is expected.
		if w.quoted || isPerson {
			continue
		}
		if model.CheckMention(w.text) != nil {
			return true
		}
	}
	return false
}
