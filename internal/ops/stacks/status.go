package stacks

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// This file is `stacks status`.

func statusChecks(r model.Request, c model.Cluster) ([]model.Step, error) {
	choice, err := roll.Choose(r, c)
	if err != nil {
		return nil, err
	}
	return ListProbes(choice.Nodes), nil
}

// furtherChecks returns the checks that follow from the results so far.
func furtherChecks(r model.Request, c model.Cluster, rs model.Results) []model.Step {
	choice, _ := roll.Choose(r, c) // The first checks have refused a wrong choice.
	return model.UniqueSteps(surveyOf(r, c, choice.Nodes, rs).probes)
}

// planStatus notes what the checks found. Its steps list the stacks once more, because the registries may have taken a while.
func planStatus(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	choice, err := roll.Choose(r, c)
	if err != nil {
		return model.Plan{}, err
	}

	sv := surveyOf(r, c, choice.Nodes, rs)
	if err := sv.requireNamed(); err != nil {
		return model.Plan{}, err
	}

	p := model.NewReadPlan(r, ListProbes(choice.Nodes)...)
	p.Images = &model.ImagePlan{Hosts: sv.readings()}
	return p, nil
}

// readingsAfter returns the hosts of a plan as they were listed after it. It keeps the plan's answers, and what the plan has excluded.
func readingsAfter(c model.Cluster, p model.Plan, rs model.Results) (readings []model.HostImages) {
	byNode := rs.ByNode()
	for _, planned := range p.Images.Hosts {
		reading := readHost(c, planned.Host, byNode[planned.Host]).reading(c)
		for i, svc := range reading.Services {
			known, _ := planned.Find(svc.Stack, svc.Service)
			if known.State == machine.ImageExcluded && svc.State == machine.ImageUnasked {
				reading.Services[i].State = machine.ImageExcluded
			}
		}

		reading.ImageReading = reading.After(planned.ImageReading)
		readings = append(readings, reading)
	}

	return readings
}

// stackRow is one stack in the answer, with the hosts on which it is in the same state.
type stackRow struct {
	stack, icon, text string
	hosts             []string
}

// statusAnswer collects the answer of `stacks status`.
type statusAnswer struct {
	rows  []stackRow
	table [][]string
	fixes []string

	// These contain the names of stacks. A stack that several hosts run is in each list that fits one of them.
	stacks, waiting, unknown, current []string
	canUpdate, hasHold                bool
}

func judgeStatus(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	readings := readingsAfter(c, p, rs)
	answer := statusAnswer{table: [][]string{{"HOST", "SERVICE", "IMAGE", "VERSION", "STATE"}}}

	var unread []model.Line
	var fixOfUnread model.Advice
	for _, reading := range readings {
		if reading.Unknown != "" {
			listed, _ := rs.Of(probeList, reading.Host)
			fixOfUnread = fixOfUnread.Or(listed.Fix.AsSentence())
			unread = append(unread, model.Line{Icon: model.IconBad, Head: reading.Host, Text: "unknown: " + reading.Unknown})
			continue
		}

		for _, services := range byStack(reading.Services) {
			if len(r.Args) == 0 || slices.Contains(r.Args, services[0].Stack) {
				answer.add(reading.Host, services)
			}
		}
	}

	v := model.Verdict{Outcome: model.Succeeded, Whole: true, Data: model.Data{Images: &model.ImageResult{Hosts: readings}}}
	v.Show(slices.Concat([]model.Line{{Text: answer.headline(len(unread))}}, unread, answer.lines(c)))
	if len(answer.stacks) > 0 {
		v.Report, v.Table = prose.Table(answer.table), answer.table
	}
	if len(unread) == len(readings) {
		v.Outcome = model.Failed
	}

	if len(answer.fixes) > 0 {
		v.Next = model.Advice{Text: answer.fixes[0]}
	}
	if len(unread) > 0 {
		v.Next = v.Next.Or(fixOfUnread.And(model.OfferTo("see how the hosts are", c.Command("status"))))
	}
	if answer.canUpdate {
		update := model.Request{Operation: updateName, Args: r.Args, Cluster: c.Name, Flags: r.FlagsAmong(model.FlagNode, model.FlagSkip)}
		if answer.hasHold { // An update that names a stack would install the images that are held back too.
			update.Args = nil
		}
		v.Next = model.OfferTo("install the new images", c.ScheduleOr(model.Typed(update.Command()))).And(v.Next)
	}

	return v
}

// byStack divides the services of a reading by their stacks.
func byStack(services []machine.ServiceImage) (stacks [][]machine.ServiceImage) {
	for i, svc := range services {
		if i == 0 || svc.Stack != services[i-1].Stack {
			stacks = append(stacks, nil)
		}
		stacks[len(stacks)-1] = append(stacks[len(stacks)-1], svc)
	}
	return stacks
}

// stateWords contains the words for the state of an image.
var stateWords = map[machine.ImageState]string{
	machine.ImageCurrent:  "up to date",
	machine.ImageWaiting:  "new image",
	machine.ImageUnknown:  "unknown",
	machine.ImageUnasked:  "unknown",
	machine.ImageBuilt:    "built on the host",
	machine.ImagePinned:   "pinned",
	machine.ImageExcluded: "excluded",
	machine.ImageStopped:  "not running",
}

// add adds one stack of one host to the answer.
func (a *statusAnswer) add(host string, services []machine.ServiceImage) {
	names := map[machine.ImageState][]string{}
	var reasons []string
	for _, svc := range services {
		state := svc.State
		if state == machine.ImageUnasked { // The service appeared after the registries were asked.
			state = machine.ImageUnknown
		}
		names[state] = append(names[state], svc.Service)

		a.table = append(a.table, []string{host, svc.Name(), svc.Tag, cmp.Or(svc.Version, Short(svc.Digest())), stateWords[state]})
		a.canUpdate = a.canUpdate || (state == machine.ImageWaiting && svc.Blocker == "")
		a.hasHold = a.hasHold || svc.Blocker == machine.BlockedByHold

		if svc.Why != "" {
			reasons = append(reasons, prose.Capitalized(svc.Why))
		}
		if svc.Fix != "" && svc.Blocker != machine.BlockedByHold {
			a.fixes = append(a.fixes, svc.Fix)
		}
	}

	row := stackRow{stack: services[0].Stack, hosts: []string{host}}
	row.icon, row.text = a.count(row.stack, names, len(services))
	row.text = strings.Join(append([]string{row.text}, prose.Unique(reasons)...), ". ")

	for i, other := range a.rows {
		if other.stack == row.stack && other.text == row.text {
			a.rows[i].hosts = append(other.hosts, host)
			return
		}
	}
	a.rows = append(a.rows, row)
}

// count counts a stack by its worst state, and describes it. names contains its services by their states.
func (a *statusAnswer) count(stack string, names map[machine.ImageState][]string, services int) (icon, text string) {
	waiting, unknown := names[machine.ImageWaiting], names[machine.ImageUnknown]
	a.stacks = prose.Unique(append(a.stacks, stack))

	var parts []string
	if len(waiting) > 0 {
		a.waiting = prose.Unique(append(a.waiting, stack))
		icon = model.IconBusy
		parts = append(parts, "new image for "+prose.UpToThree(waiting))
	}
	if len(unknown) > 0 {
		a.unknown = prose.Unique(append(a.unknown, stack))
		icon = model.IconWarn
		parts = append(parts, "unknown for "+prose.UpToThree(unknown))
	}
	if icon == "" && len(names[machine.ImageCurrent]) > 0 {
		a.current = prose.Unique(append(a.current, stack))
		icon = model.IconGood
		parts = append(parts, stateWords[machine.ImageCurrent])
	}

	if len(names[machine.ImageStopped]) == services {
		return "", "down"
	}
	for _, state := range []machine.ImageState{machine.ImageBuilt, machine.ImagePinned, machine.ImageExcluded, machine.ImageStopped} {
		if left := names[state]; len(left) > 0 {
			parts = append(parts, prose.UpToThree(left)+" "+prose.IsOrAre(len(left))+" "+stateWords[state])
		}
	}

	return icon, strings.Join(parts, ", ")
}

// headline sums the answer up. unreadHosts counts the hosts whose stacks are unknown.
func (a *statusAnswer) headline(unreadHosts int) string {
	var sentences []string
	if len(a.waiting) > 0 {
		sentences = append(sentences, "New images wait for "+prose.NameOrCount(a.waiting, "stack")+".")
	}
	if len(a.unknown) > 0 {
		sentences = append(sentences, "The state of "+prose.Count(len(a.unknown), "stack")+" is unknown.")
	}
	if unreadHosts > 0 {
		sentences = append(sentences, "The stacks of "+prose.Count(unreadHosts, "host")+" couldn't be read.")
	}

	switch {
	case len(sentences) > 0:
		return strings.Join(sentences, " ")
	case len(a.stacks) == 0:
		return "No stack of Docker Compose runs here."
	case len(a.current) == 0:
		return "No running service takes its image from a tag that alsbot follows."
	case len(a.current) < len(a.stacks):
		return fmt.Sprintf("%d of %s %s up to date.", len(a.current), prose.Count(len(a.stacks), "stack"), prose.IsOrAre(len(a.current)))
	}
	return prose.CountIs(len(a.stacks), "stack") + " up to date."
}

// maxRows is how many stacks fit on a phone. The report has all of them.
const maxRows = 12

// lines returns a line for each row, the worst first.
func (a *statusAnswer) lines(c model.Cluster) (lines []model.Line) {
	order := []string{model.IconWarn, model.IconBusy, model.IconGood, ""}
	slices.SortStableFunc(a.rows, func(x, y stackRow) int { return slices.Index(order, x.icon) - slices.Index(order, y.icon) })

	for i, row := range a.rows {
		if i == maxRows {
			return append(lines, model.Line{Small: true, Text: fmt.Sprintf("To see the other %d, name a stack or a host.", len(a.rows)-i)})
		}

		head := row.stack
		if len(c.Nodes) > 1 {
			head += " on " + prose.NameOrCount(row.hosts, "host")
		}
		lines = append(lines, model.Line{Icon: row.icon, Head: head, Text: row.text})
	}

	return lines
}
