package jobs_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/sim/enginetest"
)

// twelveClusters adds the clusters c1 to c11, which nobody contacts, and the groups `many` and `pair`. Ann doesn't operate c11.
func twelveClusters(c *config.Config) {
	c.Groups = map[string][]string{"pair": {"c10", "c11"}}
	for i := 1; i <= 11; i++ {
		one := c.Clusters[0]
		one.Name, one.Core = fmt.Sprint("c", i), fmt.Sprintf("192.0.2.%d:22", i)
		if i == 11 {
			one.Access.Operator = []string{"U0BOB"}
		} else {
			c.Groups["many"] = append(c.Groups["many"], one.Name)
		}
		c.Clusters = append(c.Clusters, one)
	}
}

func TestAFreezeOfAGroupHoldsOnAllItsClustersOrOnNone(t *testing.T) {
	enginetest.Bubble(t, twelveClusters, func(t *testing.T, h *enginetest.Rig) {
		say := func(command string) string { return h.Ask("U0ANN", command).Text }
		textHas(t, say("freeze --until 'in 2h' --reason audit @pair"), "of @pair, you operate only @c10.*freeze .* @c10")
		textHas(t, say("unfreeze @c10"), "Nothing is frozen on @c10")

		say("freeze --until 'in 5h' --stop-backups --reason move @c2")
		textHas(t, say("freeze --until 'in 2h' --reason audit @many"), `^⛔ @many is frozen.*@c1, @c2, @c3 and 7 more`,
			"Another freeze stops backups on @c2", `unfreeze --id \w+ @many`, "!\n.*\n")
		h.Pass(time.Minute)
		if n := strings.Count(strings.Join(h.Posted(), "\n"), "audit"); n != 1 {
			t.Errorf("the shared channel has heard of the freeze %d times: %q", n, h.Posted())
		}
		textHas(t, say("unfreeze @prod"), "Nothing is frozen on @prod")
		textHas(t, say("export cluster --at 'in 1h' @c2"), "frozen")

		list := h.Ask("U0ANN", "unfreeze @many")
		if len(list.Buttons) != 2 {
			t.Fatalf("the list is %+v", list)
		}
		textHas(t, say(list.Buttons[0].Command), "has ended the freeze of @many by @", "Still frozen: @c2\\.")
		textHas(t, say("freeze --until 'in 2h' --reason all @all"), "11 clusters are frozen", `unfreeze --id \w+ @all`)
	})
}

func TestListsTakeAGroup(t *testing.T) {
	enginetest.Bubble(t, twelveClusters, func(t *testing.T, h *enginetest.Rig) {
		id := h.Run("U0ANN", "version @prod")
		h.UntilEnded(id)
		h.Ask("U0ANN", "freeze --until 'in 2h' --reason audit @c10")
		for command, want := range map[string]string{
			"runs @all": id, "runs @many": "no runs on @many", "approvals @many": "approval on @many",
			"audit @pair": "@c10 is frozen", "audit @many": "!" + id, "audit @all": id,
			"schedule list @many": "No schedules are configured for @many",
			"run " + id + " @all": "version @prod", "cancel " + id + " @many": "belongs to @prod, not to @many",
			"whoami @pair":           "!@prod",
			"backups accept x @many": "@many is a group",
		} {
			ans := h.Ask("U0ANN", command)
			textHas(t, ans.Text+ans.Pre, want)
		}
	})
}
