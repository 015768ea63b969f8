package slackapi

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/bot/internal/phrase"
	"alsbot/config"
)

// checkQuorums finds the clusters whose user groups have fewer approvers than a request needs. members has the user groups that could
// be looked up. The result is a warning, because releases have passed such a config, and the group may grow at any time.
func checkQuorums(cfg *config.Config, members map[string][]string) (found []Finding) {
	for _, cl := range cfg.Clusters {
		rules := cfg.ApprovalOf(cl.Name)
		n, known := countPeople(cl.AccessOf(cfg.Access).Approver, members)
		if len(rules.Effects) > 0 && known && n > 0 && n < rules.Quorum {
			found = append(found, Finding{What: "slack approvers of @" + cl.Name, Warn: true,
				Text: fmt.Sprintf("the quorum of %d can't be reached, because the cluster has only %s. "+
					"Add people to its user group or to access.approver, or lower approval.quorum",
					rules.Quorum, phrase.Plural(n, "approver", "approvers"))})
		}
	}
	return found
}

// countPeople counts the people in a list of access. known is false if the list has "*", or a group that isn't in members.
func countPeople(ids []string, members map[string][]string) (n int, known bool) {
	var users []string
	for _, id := range ids {
		if some, ok := members[id]; ok {
			users = append(users, some...)
		} else if id == "*" || strings.HasPrefix(id, "S") {
			return 0, false
		} else {
			users = append(users, id)
		}
	}
	slices.Sort(users)
	return len(slices.Compact(users)), true
}
