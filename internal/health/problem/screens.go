package problem

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/ops/status"
	"alsbot/internal/text/prose"
)

// This file adds the list's levels and next steps to the screens of `status` and `backups`, whose rows say what those commands saw.

// maxAddedRows is how many rows a screen gets for problems that none of its own rows is about.
const maxAddedRows = 5

const nothingNeedsYou = "Nothing needs you."

// MarkStatus adds the problems of single hosts, such as a full disk, to the answer of `status` or `nodes`: to its rows, its headline,
// its summary and its suggested command. A problem has a Label if those commands don't describe it themselves.
// Nothing changes unless a problem has a label or is muted (the level Known).
func (l List) MarkStatus(v *model.Verdict) {
	l = l.In(OfRoles).Where(func(p Problem) bool {
		isSuspectVersion := p.item != nil && p.item.Kind == machine.Suspect
		return p.Host != "" && !isSuspectVersion
	})
	changesScreen := func(p Problem) bool { return p.Label != "" || p.Level == Known }
	if len(v.Screen) == 0 || !slices.ContainsFunc(l.All, changesScreen) {
		return
	}

	screen, needyHosts, remarks := l.markHostRows(slices.Clone(v.Screen))

	hasMuted := len(l.At(Known).All) > 0
	nothingWarns := needyHosts == 0 && !slices.ContainsFunc(screen[1:], isWarning)
	switch {
	case needyHosts > 0 && l.Facts.IsHosts():
		screen[0] = model.Line{Text: status.NeedYou(needyHosts, len(l.Facts.Hosts))}
	case hasMuted && nothingWarns:
		screen[0] = model.Line{Icon: model.IconKnown, Text: nothingNeedsYou}
	}

	// The worst rows come first, including those that only the list showed to need somebody.
	slices.SortStableFunc(screen[1:], func(a, b model.Line) int { return severityOf(b) - severityOf(a) })
	v.Show(screen)

	remarks = remarks[:min(len(remarks), maxAddedRows)]
	v.Summary = strings.Join(append([]string{v.Summary}, remarks...), " ")
	l.adviseOnStatus(v)
}

// markHostRows adds the list's problems to the rows of their hosts on the screen of `status`, which it changes. needyHosts counts the hosts
// that need a person. remarks repeats the rows that keep their good icon but now name a problem, because the summary omits good rows.
func (l List) markHostRows(screen []model.Line) (marked []model.Line, needyHosts int, remarks []string) {
	var hosts []string
	problemsByHost := map[string][]Problem{}
	for _, p := range l.All {
		hosts = append(hosts, p.Host)
		problemsByHost[p.Host] = append(problemsByHost[p.Host], p)
	}

	addedRows := 0
	for _, host := range prose.Unique(hosts) {
		problems := problemsByHost[host]
		worst := slices.MinFunc(problems, func(a, b Problem) int { return cmp.Compare(a.Level, b.Level) })
		if worst.Level.NeedsPerson() {
			needyHosts++
		}

		i := slices.IndexFunc(screen, func(row model.Line) bool { return row.Head == host })
		if i < 0 {
			// The screen of a large cluster only counts the hosts that work. Add a row below the headline, if there is a label to show.
			if worst.Label == "" || addedRows >= maxAddedRows {
				continue
			}
			addedRows++
			i = addedRows
			screen = slices.Insert(screen, i, model.Line{Icon: model.IconGood, Head: host, Text: "works"})
		}

		l.markHost(&screen[i], problems, worst)
		if screen[i].Icon == model.IconGood && worst.Label != "" {
			remarks = append(remarks, host+": "+screen[i].Text+".")
		}
	}

	return screen, needyHosts, remarks
}

// adviseOnStatus corrects the command that the answer of `status` suggests. If the answer found nothing of concern, it suggests none.
// If the first problem that needs a person is a missing service or a full disk, the answer gets that problem's advice.
func (l List) adviseOnStatus(v *model.Verdict) {
	if !v.Concern {
		v.Next = model.Advice{}
		return
	}

	needy := l.Needy().All
	if len(needy) == 0 {
		return
	}

	first := needy[0]
	switch {
	case first.Kind == ServiceMissing && first.Next != "":
		v.Next = model.OfferTo("start it", first.Next)
	case first.Kind == DiskFull:
		v.Next = model.Advice{Text: first.ByHand}.And(model.Advise("Then type %s.", first.Next))
	}
}

// isWarning reports whether a row has the icon of a warning or of an error.
func isWarning(row model.Line) bool { return severityOf(row) > 0 }

// severityOf ranks a row by its icon: 2 for an error, 1 for a warning, and 0 for any other icon.
func severityOf(row model.Line) int {
	switch row.Icon {
	case model.IconBad:
		return 2
	case model.IconWarn:
		return 1
	default:
		return 0
	}
}

// markHost adds short texts about a host's problems, such as "/data is 95 % full", to its row in `status`. The row gets the icon
// of the worst problem if that needs a person, or else may be marked as muted. While a run works on the host, the row keeps its icon.
func (l List) markHost(row *model.Line, problems []Problem, worst Problem) {
	for _, p := range problems {
		if p.Label != "" {
			row.Text += "; " + p.Label
		}
	}

	if row.Icon == model.IconBusy {
		return
	}
	if worst.Level.NeedsPerson() {
		row.Icon, row.Wrong = worst.Level.Icon(), true
		return
	}

	firstMuted := slices.IndexFunc(problems, func(p Problem) bool { return p.Level == Known })
	mayShowMute := row.Wrong || row.Icon == model.IconGood
	if firstMuted >= 0 && mayShowMute {
		row.Icon, row.Wrong = model.IconKnown, false
		row.Text += "; " + l.KnownUntil(problems[firstMuted])
	}
}

// kindsWithoutBackupRow contains the kinds that concern backups, but that the screen of `backups` doesn't show by itself.
var kindsWithoutBackupRow = []Kind{DiskFull, DataGone, RehearsalFailed, CopiesExposed, CopiesVanish, Unchecked}

// MarkBackups adds the list's problems to the answer of `backups` on plain hosts. Rows whose problems need nobody stop warning,
// for example if they are muted. Problems without a row, such as a full backup disk, get one. The headline is corrected to match.
func (l List) MarkBackups(v *model.Verdict) {
	l = l.Where(func(p Problem) bool { return p.Kind.Part() == OfBackup || p.hasBackups })
	if len(v.Screen) == 0 {
		return
	}

	screen := slices.Clone(v.Screen)
	removedWarning := l.removeNeedlessWarnings(screen[1:])

	further := l.Where(func(p Problem) bool { return slices.Contains(kindsWithoutBackupRow, p.Kind) })
	lines := further.Lines()
	for i, line := range lines[:min(len(lines), maxAddedRows)] {
		row := model.Line{Icon: line.Level.Icon(), Text: prose.Sentence(line.Text) + " " + line.ByHand, Wrong: true}
		// The problem is muted.
		if line.Level == Known {
			row.Text, row.Wrong = line.Plainly(l)+".", false
		}
		screen = slices.Insert(screen, 1+i, row)
	}

	needy := further.Needy().Lines()
	isChanged := removedWarning || len(lines) > 0
	switch {
	case len(needy) > 0 && !isWarning(screen[0]):
		screen[0] = model.Line{Icon: model.IconWarn, Text: "The backups need you."}
		thisCommand := model.Cluster{Name: l.Facts.Cluster}.Command("backups")
		if v.Next.Empty() && needy[0].Next != thisCommand {
			v.Next = model.OfferOnly(needy[0].Next)
		}
	case isChanged && len(l.Needy().All) == 0:
		l.showNothingNeeded(screen)
	}

	v.Show(screen)
}

// removeNeedlessWarnings changes the rows of `backups` that warn although none of their problems needs a person.
// Such a row gets the icon of its first problem, and says if that problem is muted. The result is true if a row was changed.
func (l List) removeNeedlessWarnings(rows []model.Line) (isChanged bool) {
	for i, row := range rows {
		ofRow := l.Where(func(p Problem) bool {
			namesRow := p.row != "" && p.row == row.Head
			isRowsMissingCopy := p.Kind == CopyMissing && row.Do != "" // Only a row that lacks a copy has a command.
			return namesRow || isRowsMissingCopy
		})
		needsNobody := len(ofRow.All) > 0 && len(ofRow.Needy().All) == 0
		if !needsNobody || !isWarning(row) {
			continue
		}

		first := ofRow.All[0]
		rows[i].Icon, rows[i].Wrong = first.Level.Icon(), false
		if first.Level == Known {
			rows[i].Text += " (" + l.KnownUntil(first) + ")"
		}
		isChanged = true
	}
	return isChanged
}

// showNothingNeeded gives the screen of `backups` the headline "Nothing needs you.", and removes all its remaining warnings.
// The rows that still warn only say why the backups have problems that need nobody.
func (l List) showNothingNeeded(screen []model.Line) {
	icon := model.IconKnown
	if len(l.At(Known).All) == 0 {
		icon = Noted.Icon()
	}

	screen[0] = model.Line{Icon: icon, Text: nothingNeedsYou}
	for i, row := range screen {
		if isWarning(row) {
			screen[i].Icon, screen[i].Wrong = icon, false
		}
	}
}

// OnUpdates is what the list adds to the result of a command that found waiting updates.
type OnUpdates struct {
	// NeedsNobody is true if all waiting updates are on plan or muted.
	NeedsNobody bool
	// Text says in a sentence when the updates go out, or why they won't. It is "" if the result itself says enough.
	Text string
	Next model.Advice
}

// OnUpdates decides what to add to the answer of a command such as `os status` that found waiting updates: whether they need a person,
// and a sentence about them. next is the advice that the command's answer gives by itself.
func (l List) OnUpdates(next model.Advice) OnUpdates {
	l = l.WithoutImages().Where(func(p Problem) bool { return p.Kind.Part() == OfPatches || p.Kind == Unfinished })
	needy, muted := l.Needy().Lines(), l.At(Known)
	// plan says when schedules will install the updates, or is "". Unrated updates come from a vendor, and name no CVE.
	plan := l.Facts.Forecast.Plan(0)
	hasUnrated := len(l.Facts.Unrated) > 0

	switch {
	case l.Facts.UpdatesUnknown:
		return OnUpdates{Next: next}
	// Why says why the schedules won't install the updates in time.
	case len(needy) > 0 && needy[0].Why != "":
		next = model.Advice{Text: needy[0].ByHand}
		if needy[0].Next != "" {
			next = model.OfferOnly(needy[0].Next).And(next)
		}
		return OnUpdates{Text: "This needs you: " + needy[0].Why + ".", Next: next}
	case len(needy) > 0:
		return OnUpdates{Next: next}
	case len(muted.All) > 0:
		return OnUpdates{NeedsNobody: true, Text: muted.Lines()[0].Plainly(muted) + ".", Next: next}
	case plan != "":
		if len(next.Offers) > 0 { // Work on plan gets no button. The command for a fix that can't wait may stay.
			next = model.Advice{}
		}
		return OnUpdates{NeedsNobody: true, Text: "All is on plan: " + plan + ".", Next: next}
	case hasUnrated && len(l.At(Noted).All) > 0:
		return OnUpdates{NeedsNobody: true, Text: "Nothing needs you yet."}
	case hasUnrated:
		return OnUpdates{NeedsNobody: true, Text: "All is on plan."}
	default:
		return OnUpdates{Next: next}
	}
}
