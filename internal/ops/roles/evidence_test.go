package roles_test

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
)

// An entry of kato's history is evidence of a restart only if it is newer than
// the list and the clock that were read just before, and is of the same node
// and the same command.
func TestEvidenceIsNewerThanTheAct(t *testing.T) {
	t.Parallel()
	const old = `{"time":"2026-11-23T03:00:00Z","node":"10.0.0.10","command":"kato restart dea --node 10.0.0.12","status":"succeeded"}`
	entry := func(at, node, command, status string) string {
		return `{"time":"` + at + `","node":"` + node + `","command":"` + command + `","status":"` + status + `"}`
	}
	list := func(entries ...string) opstest.Reply {
		return opstest.Reply{Output: "[" + strings.Join(entries, ",") + "]\n"}
	}
	const words = "kato restart dea --node 10.0.0.12"
	old2 := entry("2026-11-23T03:10:00Z", "10.0.0.10", words, "succeeded")
	ours := entry("2026-11-23T03:30:01.5Z", "10.0.0.10", words, "succeeded")
	byHand := entry("2026-11-23T03:20:00Z", "10.0.0.10", words, "succeeded")
	bare := entry("2026-11-23T03:00:00Z", "10.0.0.10", "kato start", "succeeded")
	untimed := `{"command":"` + words + `","status":"succeeded"}`
	for _, tt := range []struct {
		name          string
		before, after opstest.Reply
		clock         opstest.Reply
		outcome       model.Outcome
		summary       string
	}{
		{"new", list(old), list(old, ours), opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Succeeded, "Restarted"},
		{"the very second", list(old), list(old, ours), opstest.Reply{Output: "2026-11-23T03:30:01Z\n"}, model.Succeeded, "Restarted"},
		{"the first ever", list(), list(ours), opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Succeeded, "Restarted"},
		{"only the command's words, as always", list(bare),
			list(bare, entry("2026-11-23T03:30:09Z", "10.0.0.10", "kato restart", "succeeded")),
			opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Succeeded, "Restarted"},
		{"begun, then ended", list(old), list(old, entry("2026-11-23T03:30:01Z", "10.0.0.10", words, "started"), ours),
			opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Succeeded, "Restarted"},
		{"without times", list(untimed), list(untimed, untimed), opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Succeeded, "Restarted"},
		{"the oldest is gone", list(old, byHand), list(byHand, ours), opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Succeeded,
			"Restarted"},
		{"no clock, so the list decides", list(old), list(old, ours), opstest.Reply{Output: "date: not found\n", Exit: 127},
			model.Succeeded,
			"Restarted"},
		{"a clock that ended badly, so the list decides", list(old), list(old, ours),
			opstest.Reply{Output: "2026-11-23T03:30:02Z\n", Exit: 1},
			model.Succeeded, "Restarted"},

		{"by hand before, and kato does nothing", list(old, byHand), list(old, byHand), opstest.Reply{Output: "2026-11-23T03:30:00Z\n"},
			model.Failed, " on 10.0.0.12"},
		{"listed late, and written before, or the clock was set back", list(old), list(old, byHand),
			opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Unconfirmed, " on 10.0.0.12"},
		{"a moment too early", list(old), list(old, ours), opstest.Reply{Output: "2026-11-23T03:30:01.600000000Z\n"}, model.Unconfirmed,
			" on 10.0.0.12"},
		{"a second too early", list(old), list(old, ours), opstest.Reply{Output: "2026-11-23T03:30:02Z\n"}, model.Unconfirmed, " on 10.0.0.12"},
		{"set back by hours", list(byHand), list(byHand, old), opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Unconfirmed,
			" on 10.0.0.12"},
		{"listed late, and then ours", list(old), list(old, byHand, ours), opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Succeeded,
			"Restarted"},
		{"of another node", list(old), list(old, entry("2026-11-23T03:30:09Z", "10.0.0.12", words, "succeeded")),
			opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Failed, " on 10.0.0.12"},
		{"of all roles, on the core", list(old), list(old, entry("2026-11-23T03:30:09Z", "10.0.0.10", "kato restart", "succeeded")),
			opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Failed, " on 10.0.0.12"},
		{"of other roles", list(old), list(old, entry("2026-11-23T03:30:09Z", "10.0.0.10", "kato restart mysql --node 10.0.0.11",
			"succeeded")),
			opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Failed, " on 10.0.0.12"},
		{"another command", list(old), list(old, entry("2026-11-23T03:30:09Z", "10.0.0.10", "kato process restart dea_ng", "succeeded")),
			opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Failed, " on 10.0.0.12"},
		{"failed", list(old), list(old, entry("2026-11-23T03:30:09Z", "10.0.0.10", words, "failed")),
			opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Failed, " on 10.0.0.12"},
		{"the oldest is gone, nothing is new", list(old, byHand), list(byHand), opstest.Reply{Output: "2026-11-23T03:30:00Z\n"},
			model.Failed,
			" on 10.0.0.12"},
		{"without times, and nothing is new", list(untimed), list(untimed), opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Failed,
			" on 10.0.0.12"},

		{"begun, never ended", list(old), list(old, entry("2026-11-23T03:30:01Z", "10.0.0.10", words, "started")),
			opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Unconfirmed, " on 10.0.0.12"},
		{"a time that cannot be read", list(old), list(old, entry("yesterday", "10.0.0.10", words, "succeeded")),
			opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Unconfirmed, " on 10.0.0.12"},
		{"another list altogether", list(old), list(ours), opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Unconfirmed, " on 10.0.0.12"},
		{"newest first", list(byHand, old), list(ours, byHand, old), opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Succeeded,
			"Restarted"},
		{"newest first, nothing is new", list(byHand, old), list(byHand, old), opstest.Reply{Output: "2026-11-23T03:30:00Z\n"},
			model.Failed,
			" on 10.0.0.12"},
		{"newest first, without times", list(untimed, untimed), list(strings.Replace(untimed, "succeeded", "failed", 1), untimed, untimed),
			opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Unconfirmed, " on 10.0.0.12"},
		{"in another order", list(old, byHand), list(byHand, old), opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Failed,
			" on 10.0.0.12"},
		{"in another order, and no clock", list(old, old2, byHand), list(byHand, old2, old), opstest.Reply{Output: "", Exit: 1},
			model.Failed,
			" on 10.0.0.12"},
		{"in no order, and no clock", list(old, old2, byHand), list(old2, byHand, old), opstest.Reply{Output: "", Exit: 1},
			model.Unconfirmed,
			" on 10.0.0.12"},
		{"an empty one", list(old), list(), opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Unconfirmed, " on 10.0.0.12"},
		{"an empty one, as before", list(), list(), opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Unconfirmed, " on 10.0.0.12"},
		{"another status than 0", list(old), opstest.Reply{Output: list(old, ours).Output, Exit: 1},
			opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Unconfirmed, " on 10.0.0.12"},
		{"a line too many", list(old), opstest.Reply{Output: "oops\n" + list(old, ours).Output},
			opstest.Reply{Output: "2026-11-23T03:30:00Z\n"}, model.Unconfirmed, " on 10.0.0.12"},
		{"it could not be read before", opstest.Reply{Output: "", Exit: 1}, list(old, ours),
			opstest.Reply{Output: "2026-11-23T03:30:00Z\n"},
			model.Unconfirmed, " on 10.0.0.12"},
	} {
		before := opstest.Kato{"core$ kato status": {Output: opstest.AllRunning}, opstest.HistoryCommand: tt.before,
			"core$ date -u +%Y-%m-%dT%H:%M:%S.%NZ": tt.clock, "core$ kato restart dea --node 10.0.0.12": {Output: ""}}
		_, v, err := opstest.RunWithKato(t, opstest.Cluster(), "restart dea --node 10.0.0.12", before,
			before.With(opstest.Kato{opstest.HistoryCommand: tt.after}))
		if err != nil || v.Outcome != tt.outcome || !strings.Contains(v.Summary, tt.summary) {
			t.Errorf("%s: %s: %s %v", tt.name, v.Outcome, v.Summary, err)
		}
	}
}
