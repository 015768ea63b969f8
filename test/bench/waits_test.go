//go:build full

package bench_test

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

// These are the sizes of the two clusters.
const few, many = 4, 40

// wait is a row of the table "what a person waits for".
type wait struct {
	what string
	goal waitGoal
	on   map[int]span // by the number of nodes
}

// span is what one wait has taken. Its calls of kato and its round trips are those in a row.
type span struct {
	seconds      float64
	calls, trips int
}

// waitGoal bounds the calls in a row, the round trips in a row on few nodes, and the ratio of many nodes to few; 0 is no bound.
type waitGoal struct {
	calls, trips int
	ratio        float64
}

var oneCall, anySize = waitGoal{calls: 1}, waitGoal{ratio: 1.5}

const parallelRead = `procedures:
  - name: kernels
    summary: show each node's kernel
    effect: read
    parallel: true
    steps:
      - {name: ask, on: all, run: [uname, -r]}
`

// waits measures what a person waits for, on a cluster that alsbot knows and is connected to.
func waits(b *testing.B, f *figures) {
	for _, nodes := range []int{few, many} {
		b.Run(fmt.Sprint(nodes), func(b *testing.B) {
			p := newPerson(b, f, nodes)
			p.start()
			p.ask("uptime", scene.Prod, "uptime @prod  succeeded") // This dials every node.
			p.read("`status`", oneCall, "status", scene.Prod, "status @prod  succeeded")
			p.patch()
			p.read("`daily`", oneCall, "daily", scene.Prod, "Audit log:")
			p.read("`uptime`", anySize, "uptime", scene.Prod, "uptime @prod  succeeded")
			direct := p.scene.Workspace.Direct(scene.Ann) // The output of a procedure goes there.
			p.read("a read procedure with `parallel: true`", anySize, "kernels", direct, "kernels @prod  succeeded")
			p.check()
			p.bareCalls()
			p.export() // It is the last, so that nothing waits for its end.
		})
	}
}

// person works with a cluster that is far away, and notes how long everything takes.
type person struct {
	*house
	far     distance
	figures *figures
	nodes   int
}

func newPerson(b *testing.B, f *figures, nodes int) *person {
	b.Helper()
	specs := node.Four()
	for len(specs) < nodes {
		specs = append(specs, node.Spec{IP: fmt.Sprint("10.0.0.", 10+len(specs)), Roles: []string{"base", "dea"}})
	}
	p := &person{figures: f, nodes: nodes}
	p.house = furnishWith(b, f.bin, scene.Options{Mode: "socket", Nodes: specs, Extra: parallelRead},
		func(yaml string, c *node.Cluster) string { return p.far.moveAway(b, yaml, c) })
	return p
}

// note records a wait between two moments.
func (p *person) note(what string, g waitGoal, from, to time.Time) {
	f := p.figures
	i := slices.IndexFunc(f.waits, func(w wait) bool { return w.what == what })
	if i < 0 {
		i, f.waits = len(f.waits), append(f.waits, wait{what, g, map[int]span{}})
	}
	calls := p.katoBegan()
	f.waits[i].on[p.nodes] = span{to.Sub(from).Seconds(), inARow(calls, katoTakes, from, to), p.far.trips(calls, from, to)}
}

// katoBegan returns when each call of kato with these first words began. The simulator records a call after its wait.
func (p *person) katoBegan(words ...string) (began []time.Time) {
	calls, err := p.scene.Cluster.Called(words...)
	must(p.b, err)
	for _, c := range calls {
		began = append(began, c.At.Add(-katoTakes))
	}
	return began
}

// pause lets the work after an answer finish, and Slack's limit of one message a second pass.
func pause() time.Time {
	time.Sleep(time.Second)
	return time.Now()
}

func (p *person) read(what string, g waitGoal, text, channel, answer string) {
	typed := pause()
	p.ask(text, channel, answer)
	p.note(what, g, typed, time.Now())
}

func (p *person) patch() {
	typed := pause()
	p.say(scene.Ann, "patch install")
	p.shows(scene.Approve, "[Approve]", 1)
	p.note("`patch install`, until the request shows", oneCall, typed, time.Now())

	slack := p.scene.Workspace
	request, err := slack.WaitMessage(p.b.Context(), scene.Approve, func(m workspace.Message) bool {
		return strings.Contains(m.Text(), "[Approve]")
	})
	must(p.b, err)
	pressed := pause()
	_, err = slack.Press(p.b.Context(), scene.Bob, scene.Approve, request.TS, "Approve")
	must(p.b, err)
	p.shows(scene.Prod, "patch install @prod  succeeded", 1)
	shown, installs := time.Now(), p.katoBegan("patch", "install")
	p.note("… from approval to the first change", oneCall, pressed, installs[0])
	p.note("… from kato's end to the result", waitGoal{calls: 1, trips: 4}, installs[len(installs)-1].Add(katoTakes), shown)
}

func (p *person) check() {
	typed := pause()
	if out, err := exec.Command(p.figures.bin, "check", "--connect", "--config", p.scene.Config).CombinedOutput(); err != nil {
		p.b.Fatalf("check --connect: %v\n%s", err, out)
	}
	p.note("`check --connect`", anySize, typed, time.Now())
}

// bareCalls shows what it costs that the simulated nodes share this machine's processors.
func (p *person) bareCalls() {
	c := p.scene.Cluster
	var clients []*ssh.Client
	for _, addr := range p.far.proxies {
		clients = append(clients, dial(p.b, addr, c.User, c.IdentityFile))
	}
	began := time.Now()
	onEach(p.b, clients, `exec "$SHELL" -l -c 'kato version'`)
	p.note("for comparison: one bare call of kato on every node", waitGoal{}, began, time.Now())
}

func (p *person) export() {
	typed := pause()
	p.say(scene.Ann, "export cluster")
	var began []time.Time
	p.until("kato's export", 200*time.Millisecond, func() bool { began = p.katoBegan("data", "export"); return len(began) > 0 })
	p.note("`export cluster`, until kato begins", anySize, typed, began[0])
}

func waitTable(all []wait) string {
	if len(all) == 0 {
		return ""
	}

	text := fmt.Sprintf("| what a person waits for | %d nodes | %d nodes | ratio |", few, many)
	text += " kato calls in a row | round trips in a row | goal |\n|---|---|---|---|---|---|---|\n"
	for _, w := range all {
		small, hasSmall := w.on[few]
		big, hasBig := w.on[many]
		ratio, verdict := "", ""
		if hasSmall && hasBig {
			ratio, verdict = fmt.Sprintf("%.2f", big.seconds/small.seconds), w.goal.verdict(small, big)
		}
		a, z := small.cells(), big.cells()
		text += fmt.Sprintf("| %s | %s | %s | %s | %s, %s | %s, %s | %s |\n", w.what, a[0], z[0], ratio, a[1], z[1], a[2], z[2], verdict)
	}
	return text
}

// cells returns the time, the calls and the round trips, or dashes if they weren't measured.
func (s span) cells() [3]string {
	if s.seconds == 0 {
		return [3]string{"–", "–", "–"}
	}
	return [3]string{fmt.Sprintf("%.1f s", s.seconds), fmt.Sprint(s.calls), fmt.Sprint(s.trips)}
}

func (g waitGoal) verdict(small, big span) string {
	if g.calls == 0 {
		return goal{most: g.ratio}.verdict(big.seconds / small.seconds)
	}
	text := fmt.Sprintf("%d call, %s", g.calls, met(max(small.calls, big.calls) <= g.calls))
	if g.trips > 0 {
		text += fmt.Sprintf("; %d round trips, %s", g.trips, met(small.trips <= g.trips))
	}
	return text
}
