package week

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

// cluster has few nodes and small exports, because both cost time and change nothing about when runs start.
var cluster = node.Options{ExportSize: 4 << 10, Nodes: []node.Spec{
	{IP: "10.0.0.10", Roles: []string{"base", "primary", "controller", "router"}},
	{IP: scene.Filesystem, Roles: []string{"base", "filesystem", "dea", fallingRole}},
}}

// fallingRole is the role that sometimes falls. No request restarts it.
const fallingRole = "memcached"

func (w *week) setUp() {
	w.tell("the config has %s", w.settings)
	for group, members := range w.groups {
		w.SetGroup(group, members...)
	}
	w.Nodes.Takes(12*time.Minute, "data", "export")
	w.Nodes.Takes(5*time.Minute, "patch", "install")
	w.Nodes.Takes(2*time.Minute, "restart")
}

func (w *week) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// canTalk reports whether people can reach alsbot in Slack. While they can't, they leave undone what they had planned.
func (w *week) canTalk() bool { return w.away[slack] == 0 && w.away[alsbot] == 0 }

func (w *week) say(person, command string) bubble.Answer {
	if !w.canTalk() {
		return bubble.Answer{}
	}
	answer := w.Say(person, command)
	w.tell("%s types `%s` → %.200s", nameOf(person), command, answer.Text)
	return answer
}

func (w *week) typed(t time.Time) string { return t.In(w.zone).Format(`"2006-01-02 15:04 MST"`) }

func (w *week) ask(r *request) {
	text := r.command
	if !r.at.IsZero() {
		text += " --at " + w.typed(r.at)
	}
	if r.glass {
		text += ` --break-glass --reason "it hangs"`
	}
	r.asked = time.Now()
	if r.id = w.say(r.by, text).Run; r.id != "" {
		w.requests[r.id] = r
	}
}

// press presses a button of a request for approval, if Slack shows the button.
func (w *week) press(person, button string, r *request) (answer string, pressed bool) {
	if r.id == "" || !w.canTalk() {
		return "", false
	}
	m, ok := w.Offering(person, button, `"value":"`+r.id)
	if ok {
		answer = w.PressOn(person, button, m).Text
		w.tell("%s presses %s on %s → %.200s", nameOf(person), button, r, answer)
	}
	return answer, ok
}

func (w *week) approve(person string, r *request) {
	for r.repeated != nil {
		r = r.repeated
	}
	answer, pressed := w.press(person, "Approve", r)
	if pressed && w.member(approverGroup, person) && !slices.Contains(r.votes, person) {
		r.votes = append(r.votes, person)
	}
	if strings.HasPrefix(answer, "Approved") {
		r.approved = time.Now()
	}
}

func (w *week) reject(person string, r *request) {
	if _, pressed := w.press(person, "Reject", r); pressed && w.member(approverGroup, person) && len(r.votes) == 0 {
		r.refused = "rejected"
	}
}

func (w *week) cancel(r *request) {
	if r.id != "" && w.canTalk() && w.member(operatorGroup, r.by) {
		w.say(r.by, "cancel "+r.id)
		r.refused = "cancelled"
	}
}

// review has an approver acknowledge broken glass. Until then, no screen is green.
func (w *week) review(r *request) {
	if !r.began.IsZero() {
		w.say(scene.Bob, "acknowledge "+r.id)
	}
}

func (w *week) freeze(person string, f *freeze) {
	text := fmt.Sprintf("freeze --until %s --reason %s", w.typed(f.until), f.reason)
	if !f.backups {
		text += " --stop-backups"
	}
	if w.isAccepted(w.say(person, text).Text) {
		f.from = time.Now()
		w.freezes = append(w.freezes, f)
	}
}

// isAccepted reports whether the answer to `freeze` or `unfreeze` means that the command took effect. The news itself goes to the channel.
func (w *week) isAccepted(answer string) bool {
	return w.canTalk() && !strings.Contains(answer, "⚠️") && !strings.Contains(answer, "Nothing")
}

// unfreeze has a person end the freeze with a reason, or the only freeze.
func (w *week) unfreeze(person, reason string) {
	now := time.Now()
	present := slices.DeleteFunc(slices.Clone(w.freezes), func(f *freeze) bool { return !f.holds(now) })
	i := slices.IndexFunc(present, func(f *freeze) bool { return f.reason == reason })
	if i < 0 || !w.canTalk() || !w.member(operatorGroup, person) {
		return
	}
	answer := w.say(person, "unfreeze").Text
	if len(present) > 1 {
		answer = w.pressUnfreeze(person, reason)
		w.seen[endedOneFreeze]++
	}
	if w.isAccepted(answer) {
		present[i].until = now
	}
}

func (w *week) pressUnfreeze(person, reason string) string {
	var list workspace.Message
	var button string
	for _, m := range w.Slack.Ephemerals(person, scene.Prod) {
		if i := slices.IndexFunc(m.Buttons(), func(label string) bool { return strings.HasSuffix(label, ": "+reason) }); i >= 0 {
			list, button = m, m.Buttons()[i]
		}
	}
	if button == "" {
		w.fail("`unfreeze` offers no button for the freeze %q", reason)
	}
	answer := w.PressOn(person, button, list).Text
	w.tell("%s presses %q → %.200s", nameOf(person), button, answer)
	return answer
}

func (w *week) setMember(group, person string, in bool) {
	w.groups[group] = slices.DeleteFunc(w.groups[group], func(id string) bool { return id == person })
	if in {
		w.groups[group] = append(w.groups[group], person)
	}
	w.SetGroup(group, w.groups[group]...)
	w.tell("%s %s the group %s", nameOf(person), map[bool]string{true: "joins", false: "leaves"}[in], group)
}

// setAway begins (1) or ends (-1) an outage of a part. Outages may overlap.
func (w *week) setAway(p part, by int) {
	was, working := w.away[p] > 0, w.away[nodes]+w.away[alsbot] == 0
	w.away[p] += by
	away := w.away[p] > 0
	if away == was {
		return
	}
	w.tell("%s is %s", p, map[bool]string{true: "down", false: "back"}[away])
	if works := w.away[nodes]+w.away[alsbot] == 0; working && !works {
		w.outages = append(w.outages, span{from: time.Now()})
	} else if works && !working {
		w.outages[len(w.outages)-1].to = time.Now()
	}
	switch {
	case p == nodes:
		for _, n := range cluster.Nodes {
			w.Nodes.SetDown(n.IP, away)
		}
	case p == slack:
		w.SlackDown(away)
	case away:
		w.Stop()
	default:
		w.Start()
	}
	w.Sleep(0)
}

func (w *week) reload(edit func(*settings)) {
	if !w.Running() {
		return
	}
	before := w.settings
	edit(&w.settings)
	if w.window != before.window || !slices.Equal(w.nightly, before.nightly) {
		w.reordered = time.Now()
	}
	w.tell("the config is reloaded with %s", w.settings)
	w.Reload(w.config())
}

func (w *week) rename() {
	w.reload(func(s *settings) { s.name, s.formerly = s.name+"-x", s.name })
}

func (w *week) setRole(state string) {
	w.tell("%s is %s", fallingRole, state)
	w.must(w.Nodes.SetRole(scene.Filesystem, fallingRole, state))
	if w.roleFell = (time.Time{}); state != "RUNNING" {
		w.roleFell = time.Now()
	}
}
