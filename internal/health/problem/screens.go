package problem

import (
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/ops/status"
	"alsbot/internal/text/prose"
)

// This file puts the list's levels and steps on the screens of `status` and `backups`, whose rows say what those reads have seen.

// maxAddedRows is how many rows a screen gets for problems that none of its own is about.
const maxAddedRows = 5

const nothingNeedsYou = "Nothing needs you."

// MarkStatus changes the verdict of `status` or `nodes`.
func (l List) MarkStatus(v *model.Verdict) {
	l = l.In(OfRoles).Where(func(p Problem) bool { return p.Host != "" && (p.item == nil || p.item.Kind != machine.Suspect) })
	if len(v.Screen) == 0 || !slices.ContainsFunc(l.All, func(p Problem) bool { return p.Label != "" || p.Level == Known }) {
		return
	}
	var hosts []string
	ofHost := map[string][]Problem{}
	for _, p := range l.All {
		hosts, ofHost[p.Host] = append(hosts, p.Host), append(ofHost[p.Host], p)
	}

	screen := slices.Clone(v.Screen)
	added, needy := 0, 0
	var remarks []string // A summary leaves out the good rows, so it needs what is only named in them.
	for _, host := range prose.Unique(hosts) {
		all := ofHost[host]
		worst := slices.MinFunc(all, func(a, b Problem) int { return int(a.Level - b.Level) })
		if worst.Level.NeedsPerson() {
			needy++
		}
		i := slices.IndexFunc(screen, func(row model.Line) bool { return row.Head == host })
		if i < 0 && worst.Label != "" && added < maxAddedRows { // A large cluster's screen only counts the hosts that work.
			added++
			screen, i = slices.Insert(screen, added, model.Line{Icon: model.IconGood, Head: host, Text: "works"}), added
		}
		if i < 0 {
			continue
		}

		l.markHost(&screen[i], all, worst)
		if screen[i].Icon == model.IconGood && worst.Label != "" {
			remarks = append(remarks, host+": "+screen[i].Text+".")
		}
	}

	switch {
	case needy > 0 && l.Facts.IsHosts():
		screen[0] = model.Line{Text: status.NeedYou(needy, len(l.Facts.Hosts))}
	case needy == 0 && len(l.At(Known).All) > 0 && !slices.ContainsFunc(screen[1:], isWarning):
		screen[0] = model.Line{Icon: model.IconKnown, Text: nothingNeedsYou}
	}
	// The worst rows come first, also those that have only now turned out to need somebody.
	slices.SortStableFunc(screen[1:], func(a, b model.Line) int { return badness(b) - badness(a) })
	v.Show(screen)
	v.Summary = strings.Join(append([]string{v.Summary}, remarks[:min(len(remarks), maxAddedRows)]...), " ")

	switch all := l.Needy().All; {
	case !v.Concern:
		v.Next = model.Advice{}
	case len(all) > 0 && all[0].Kind == ServiceMissing && all[0].Next != "":
		v.Next = model.Offer("To start it, type %s.", all[0].Next)
	case len(all) > 0 && all[0].Kind == DiskFull:
		v.Next = model.Advice{Text: all[0].ByHand}.And(model.Advise("Then type %s.", all[0].Next))
	}
}

func isWarning(row model.Line) bool { return badness(row) > 0 }

func badness(row model.Line) int {
	return slices.Index([]string{model.IconWarn, model.IconBad}, row.Icon) + 1
}

func (l List) markHost(row *model.Line, all []Problem, worst Problem) {
	for _, p := range all {
		if p.Label != "" {
			row.Text += "; " + p.Label
		}
	}

	known := slices.IndexFunc(all, func(p Problem) bool { return p.Level == Known })
	switch {
	case row.Icon == model.IconBusy:
	case worst.Level.NeedsPerson():
		row.Icon, row.Wrong = worst.Level.Icon(), true
	case known >= 0 && (row.Wrong || row.Icon == model.IconGood):
		row.Icon, row.Wrong = model.IconKnown, false
		row.Text += "; " + l.KnownUntil(all[known])
	}
}

// MarkBackups changes the verdict of `backups` on plain hosts.
func (l List) MarkBackups(v *model.Verdict) {
	l = l.Where(func(p Problem) bool { return p.Kind.Part() == OfBackup || p.hasBackups })
	if len(v.Screen) == 0 {
		return
	}

	screen := slices.Clone(v.Screen)
	isEased := false
	for i, row := range screen {
		isOfRow := func(p Problem) bool {
			return (p.row != "" && p.row == row.Head) || (p.Kind == CopyMissing && row.Do != "")
		}
		own := l.Where(isOfRow)
		if i == 0 || len(own.All) == 0 || len(own.Needy().All) > 0 || !isWarning(row) {
			continue
		}
		isEased = true
		screen[i].Icon, screen[i].Wrong = own.All[0].Level.Icon(), false
		if own.All[0].Level == Known {
			screen[i].Text += " (" + l.KnownUntil(own.All[0]) + ")"
		}
	}

	further := l.Where(func(p Problem) bool {
		return slices.Contains([]Kind{DiskFull, DataGone, RehearsalFailed, CopiesExposed, CopiesVanish, Unchecked}, p.Kind)
	})
	lines := further.Lines()
	for i, line := range lines[:min(len(lines), maxAddedRows)] {
		row := model.Line{Icon: line.Level.Icon(), Text: prose.Sentence(line.Text) + " " + line.ByHand, Wrong: true}
		if line.Level == Known {
			row.Text, row.Wrong = line.Plainly(l)+".", false
		}
		screen = slices.Insert(screen, 1+i, row)
	}

	switch needy := further.Needy().Lines(); {
	case len(needy) > 0 && !isWarning(screen[0]):
		screen[0] = model.Line{Icon: model.IconWarn, Text: "The backups need you."}
		if v.Next.Empty() && needy[0].Next != (model.Cluster{Name: l.Facts.Cluster}).Command("backups") {
			v.Next = model.Offer("Type %s.", needy[0].Next)
		}
	case (isEased || len(lines) > 0) && len(l.Needy().All) == 0:
		screen[0] = model.Line{Icon: model.IconKnown, Text: nothingNeedsYou}
		if len(l.At(Known).All) == 0 {
			screen[0].Icon = Noted.Icon()
		}
		for i, note := range screen { // What is left says why the backups have those problems.
			if isWarning(note) {
				screen[i].Icon, screen[i].Wrong = screen[0].Icon, false
			}
		}
	}
	v.Show(screen)
}

// OnUpdates is what the list says beside a result that has found waiting updates.
type OnUpdates struct {
	// NeedsNobody is true if all of them are on plan or muted.
	NeedsNobody bool
	// Text says in a sentence when the updates go out, or why they won't. It is "" if the result's own words say all.
	Text string
	Next model.Advice
}

// OnUpdates judges the updates that wait. next is the step that the result itself offers.
func (l List) OnUpdates(next model.Advice) OnUpdates {
	l = l.Where(func(p Problem) bool { return p.Kind.Part() == OfPatches || p.Kind == Unfinished })
	needy, known := l.Needy().Lines(), l.At(Known)
	plan := l.Facts.Forecast.Plan(0)

	switch {
	case l.Facts.UpdatesUnknown:
	case len(needy) > 0 && needy[0].Why != "":
		next = model.Advice{Text: needy[0].ByHand}
		if needy[0].Next != "" {
			next = model.Offer("Type %s.", needy[0].Next).And(next)
		}
		return OnUpdates{Text: "This needs you: " + needy[0].Why + ".", Next: next}
	case len(needy) > 0:
	case len(known.All) > 0:
		return OnUpdates{NeedsNobody: true, Text: known.Lines()[0].Plainly(known) + ".", Next: next}
	case plan != "":
		if len(next.Offers) > 0 { // Work on plan gets no button. The command for a fix that can't wait may stay.
			next = model.Advice{}
		}
		return OnUpdates{NeedsNobody: true, Text: "All is on plan: " + plan + ".", Next: next}
	case len(l.At(Noted).All) > 0 && len(l.Facts.Unrated) > 0:
		return OnUpdates{NeedsNobody: true, Text: "Nothing needs you yet."}
	case len(l.Facts.Unrated) > 0:
		return OnUpdates{NeedsNobody: true, Text: "All is on plan."}
	}
	return OnUpdates{Next: next}
}
