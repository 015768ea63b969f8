package hostbackup

import (
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// This file writes the answer to `backups find`. Its summary and its advice name no file that was found, because lists of runs and
// notices show those texts to people who may not see the answer.

// These limits keep a message short. The report and the JSON have all that was found.
const (
	maxShownFiles    = 8
	maxShownVersions = 24 // The shown files share this number.
	maxShownSkips    = 3
)

// verdict returns the answer for a message, a terminal, a pipe and a program.
func (s *nameSearch) verdict() model.Verdict {
	v := model.Verdict{Outcome: model.Succeeded, Whole: true, Concern: len(s.NotSearched) > 0, Data: model.Data{Search: &s.FileSearch}}
	skips := s.describeSkips()
	if s.Searched == 0 {
		v.Outcome, v.Next = model.Failed, s.fix
		v.Account = model.VerdictContent{Wrong: []string{"No backup could be searched"}, Remarks: skips}
		return v.WithSummary()
	}

	headline := s.headline()
	v.Account = model.VerdictContent{Result: headline, Remarks: skips}
	v.Screen = []model.Line{{Text: headline}}
	if len(s.Files) == 0 || v.Concern {
		v.Screen[0].Icon = model.IconWarn
	}
	for _, skip := range skips {
		v.Screen = append(v.Screen, model.Line{Icon: model.IconWarn, Text: skip})
	}

	if len(s.Files) == 0 {
		v.Next = s.adviseOnNoMatch().And(s.fix)
		return v.WithSummary()
	}

	rows, isCut := s.rows()
	v.Screen = append(v.Screen, rows...)
	v.Table = s.table()
	v.Report = prose.Table(v.Table)
	v.Next = s.adviseOnMatches(isCut)
	return v.WithSummary()
}

// headline says how many files match, and how many backups were searched.
func (s *nameSearch) headline() string {
	subject := "No file matches"
	switch count := len(s.Files); {
	case s.HasMore:
		subject = "More than " + prose.Count(count, "file") + " match"
	case count == 1:
		subject = "1 file matches"
	case count > 1:
		subject = prose.Count(count, "file") + " match"
	}

	searched := prose.Count(s.Searched, "backup")
	if len(s.NotSearched) > 0 {
		searched = "the " + searched + " that alsbot could search"
	}
	return subject + " " + model.Code(strings.Join(s.request.Args, " ")) + " in " + searched + ", back to " + s.day(s.oldest) + "."
}

// describeSkips returns sentences that say which backups weren't searched, and why. Hosts with the same reason share a sentence.
func (s *nameSearch) describeSkips() (sentences []string) {
	var reasons []string
	counts, hosts := map[string]int{}, map[string][]string{}
	for _, skipped := range s.NotSearched {
		reasons = append(reasons, skipped.Why)
		counts[skipped.Why] += skipped.Count
		if skipped.Node != "" {
			hosts[skipped.Why] = append(hosts[skipped.Why], skipped.Node)
		}
	}

	further := 0
	for i, why := range prose.Unique(reasons) {
		if i >= maxShownSkips {
			further += counts[why]
			continue
		}

		which := prose.Count(counts[why], "older backup")
		if len(hosts[why]) > 0 {
			which = prose.Count(counts[why], "backup") + " of " + prose.UpToThree(hosts[why])
		}
		sentences = append(sentences, prose.Sentence("Not searched: "+which+", because "+why))
	}

	if further > 0 {
		sentences = append(sentences, "Not searched for other reasons: "+prose.Count(further, "backup")+".")
	}
	return sentences
}

// rows returns a row for each shown file, followed by rows for its newest versions. isCut is true if something is left out.
func (s *nameSearch) rows() (rows []model.Line, isCut bool) {
	shown := s.Files[:min(len(s.Files), maxShownFiles)]
	for _, file := range shown {
		rows = append(rows, model.Line{Head: source.Quoted(string(file.Path)), Text: describeFile(file)})

		versions := file.Versions[:min(len(file.Versions), maxShownVersions/len(shown))]
		for _, version := range versions {
			rows = append(rows, model.Line{Text: s.describeVersion(version), Do: version.Restore})
		}
		if older := len(file.Versions) - len(versions); older > 0 {
			rows = append(rows, model.Line{Text: "… and " + prose.Count(older, "older version") + "."})
			isCut = true
		}
	}

	if len(shown) < len(s.Files) || s.HasMore {
		rows = append(rows, model.Line{Text: "These are the first " + strconv.Itoa(len(shown)) + ". Deleted and changed files come first."})
		isCut = true
	}
	return rows, isCut
}

// describeFile returns the words that follow a file's path.
func describeFile(file model.FoundFile) string {
	text := "on " + file.Node
	if file.IsFolder {
		text = "folder " + text
	}
	if file.IsGone {
		text += ", deleted since"
	}
	return text
}

// describeVersion says in which backups a version is, and what distinguishes it.
func (s *nameSearch) describeVersion(version model.FileVersion) string {
	first, last := s.day(version.First), s.day(version.Last)
	text := "Backup of " + last
	if count := len(version.Backups); count > 1 {
		text = prose.Count(count, "backup") + " of " + strings.Join(prose.Unique([]string{first, last}), " to ")
	}

	var facts []string
	if version.Size != nil {
		facts = append(facts, prose.Size(*version.Size))
	}
	if !version.Modified.IsZero() {
		facts = append(facts, "modified "+s.cluster.FormatTime(version.Modified))
	}
	if version.IsLive {
		facts = append(facts, "same as the live file")
	}
	if len(facts) > 0 {
		text += ": " + prose.JoinAll(facts)
	}

	if version.RestoresMore {
		text += ". No command can name this path, so this restores the folder around it"
	}
	return text + "."
}

// day returns the day of a backup in the cluster's time zone, with its year unless that is the year of the request.
func (s *nameSearch) day(t time.Time) string {
	zone := s.cluster.Location()
	if t.In(zone).Year() != s.cluster.Asked.In(zone).Year() {
		return t.In(zone).Format("Mon 2 Jan 2006")
	}
	return t.In(zone).Format("Mon 2 Jan")
}

// table returns a row for each version of each file, after the headings.
func (s *nameSearch) table() [][]string {
	rows := [][]string{{"HOST", "PATH", "SIZE", "MODIFIED", "FIRST", "LAST", "RESTORE"}}
	for _, file := range s.Files {
		for _, version := range file.Versions {
			size, modified := "-", "-"
			if version.Size != nil {
				size = prose.Size(*version.Size)
			}
			if !version.Modified.IsZero() {
				modified = s.cluster.FormatTime(version.Modified)
			}

			rows = append(rows, []string{file.Node, source.Quoted(string(file.Path)), size, modified,
				s.cluster.FormatTime(version.First), s.cluster.FormatTime(version.Last), string(version.Restore)})
		}
	}
	return rows
}

// adviseOnNoMatch says how to change a pattern that matched nothing.
func (s *nameSearch) adviseOnNoMatch() model.Advice {
	if resemblesExpression(strings.Join(s.request.Args, " ")) {
		return model.Advise("Only * stands for other characters. Type a plain part of the name, such as invoice or .pdf.")
	}
	if len(s.request.Args) > 1 {
		return model.Advise("Each word must be in the name, so try fewer words. For a time, add --before TIME.")
	}
	return model.Advise("Try a shorter part of the name. The search doesn't cover links, databases, or the contents of files.")
}

// adviseOnMatches returns the advice below the files. If there are few versions, each gets a button.
func (s *nameSearch) adviseOnMatches(isCut bool) model.Advice {
	next := model.Advise("Restore the version that you need. That unpacks it into a new directory, and changes no live file.")
	if isCut {
		next = next.And(model.Advise("To narrow the search, type more of the name, or add --node HOST, --of DIRECTORY or --before TIME."))
	}
	next = next.And(s.fix)

	var commands []model.Typed
	var labels []string
	for _, file := range s.Files {
		for _, version := range file.Versions {
			commands = append(commands, version.Restore)
			labels = append(labels, s.labelOf(file, version))
		}
	}

	// A button replaces its command in the message, so the labels alone have to tell the versions apart.
	if len(commands) > model.MaxOffers || len(prose.Unique(labels)) < len(labels) {
		return next
	}
	next.Buttons = &model.Buttons{Labels: labels, Text: next.Text}
	return next.WithOffers(commands...)
}

// labelOf returns the label of the button that restores a version. It has what distinguishes the versions in the answer.
func (s *nameSearch) labelOf(file model.FoundFile, version model.FileVersion) string {
	label := "Restore"
	if len(s.Files) > 1 {
		label += " " + source.Quoted(path.Base(string(file.Path)))
	}
	if slices.ContainsFunc(s.Files, func(other model.FoundFile) bool { return other.Node != file.Node }) {
		label += " on " + file.Node
	}
	if len(file.Versions) > 1 {
		label += " from the backup of " + s.day(version.Last)
	}
	return label
}
