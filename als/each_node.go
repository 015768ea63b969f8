package als

import (
	"fmt"
	"strings"

	"alsbot/als/kato"
)

// eachNode completes a read that asks every node the same. answer returns what people see of an answer, and whether
// that is as it should be; lacks says of the others what is wrong with them.
func eachNode(op Operation, id stepID, argv func(Cluster) []string,
	answer func(out []byte) (text string, well bool), lacks string) Operation {
	op.Effect, op.Survey = always(Read), true
	op.Plan = func(r Request, c Cluster, _ Results) (Plan, error) {
		p := readPlan(r)
		for _, ip := range c.ips() {
			s := id.probe(c.at(ip), argv(c))
			s.Tolerate, s.Limit = true, probeLimit
			p.Steps = append(p.Steps, s)
		}
		return p, nil
	}
	op.Judge = func(_ Request, c Cluster, _ Plan, rs Results) Verdict {
		var rows [][]string
		silent, lacking, fix := 0, 0, Advice{}
		for _, ip := range c.ips() {
			r, _ := rs.find(id, c.at(ip))
			text, well := answer(r.Output)
			if f, bad := unread(r); bad || text == "" {
				silent++
				text, fix = "no answer: "+orNoneText(f.Text), fix.Or(f.Fix)
			} else if !well {
				lacking++
			}
			rows = append(rows, []string{nodeWords(ip), text})
		}
		v := Verdict{Outcome: Succeeded, Whole: true, Report: table(rows), Concern: lacking > 0}
		v.Summary = "All " + count(len(rows), "node") + " answered."
		if lacks != "" {
			v.Summary = fmt.Sprintf("%d of %s %s.", lacking, count(len(rows), "node"), lacks)
		}
		if silent > 0 {
			v.Outcome, v.Summary = Failed, count(silent, "node")+" didn't answer."
			v.Next = fix.Or(Advise("To check these nodes, type %s.", c.command("status")))
		}
		return v
	}
	return op
}

var opUptime = eachNode(Operation{
	Name: "uptime", Family: familyRoles,
	Summary: "show how long each node has been up, and its load",
	Example: "uptime @prod",
}, stepID{"uptime", "ask how long the node has been up"}, func(Cluster) []string { return []string{"uptime"} },
	func(out []byte) (string, bool) {
		_, up, _ := strings.Cut(kato.Printable(strings.Join(kato.Lines(out), " "), 200), " up ")
		return up, true
	}, "")
