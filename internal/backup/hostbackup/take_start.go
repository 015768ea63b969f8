package hostbackup

import (
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/printed"
)

// This file records at each backup how a stack was started, and whether its files are enough to do that again.

// startOptions returns the options with which a Compose stack's backup runs start.pl, which finds out how the stack was started.
// There are none for any other kind of backup, or for a stack that doesn't run or lacks one of its Compose files.
func (f *facts) startOptions(part source.Part) (options []string) {
	if part.Kind != source.Compose {
		return nil
	}
	project := part.Layout.Project
	if len(project.Files) == 0 || len(f.absentFiles(project)) > 0 {
		return nil
	}

	for _, c := range f.containers {
		if c.stack == part.Stack && c.isUp() {
			options = append(options, "--stack-container="+c.name)
		}
	}
	if options == nil {
		return nil
	}

	options = append(options, "--stack-folder="+project.Folder)
	for _, word := range project.Options(part.Stack) {
		options = append(options, "--stack-option="+word)
	}
	for _, file := range project.AllFiles() {
		options = append(options, "--stack-file="+file)
	}
	return options
}

// startReport is what start.pl printed about how a stack was started.
type startReport struct {
	// isRead is true if the script found the user, the home and the directory that fit best. Each is "" if it doesn't matter.
	isRead                bool
	user, home, directory string
	profiles              map[string][]string // profiles contains the services of each profile.
	// unset names the variables that the files use and that have no value.
	unset []string
	// differs is true if the files describe other containers than those that run.
	differs bool
	// refusalStatus is the exit status of Compose if it failed, and otherwise "".
	refusalStatus string
}

// readStartReport parses what start.pl printed during a Compose stack's backup: who started the stack and from where, its profiles,
// and whether its files can start it again in the same way.
func readStartReport(output []byte) startReport {
	report := startReport{profiles: map[string][]string{}}
	for _, line := range printed.Lines(output) {
		key, value, _ := strings.Cut(line, "=")
		switch words := decodedWords(value); key {
		case "started":
			report.user, report.home = undashed(words[0]), undashed(words[1])
			report.directory = undashed(words[2])
			report.isRead = true
		case "refused":
			report.refusalStatus = words[0]
		case "differs":
			report.differs = true
		case "unset":
			report.unset = append(report.unset, words[0])
		case "profile":
			report.profiles[words[0]] = append(report.profiles[words[0]], words[1])
		}
	}
	return report
}

// completed returns what is known of a stack's start, with the user, the directory and the profiles that the script found.
func (s startReport) completed(start source.Start) source.Start {
	if !s.isRead {
		return start
	}

	start.User, start.Home = s.user, s.home
	start.Directory = s.directory
	return start.WithProfiles(s.profiles)
}

// suspectVariables returns the unset variables that may keep the stack's files from starting it as it ran.
// start.pl tried the likely values of HOME, USER and PWD, so those are to blame only if no other variable is.
func (s startReport) suspectVariables() []string {
	var others []string
	for _, name := range s.unset {
		if name != "HOME" && name != "USER" && name != "PWD" {
			others = append(others, name)
		}
	}

	if len(others) == 0 && s.isRead {
		return s.unset
	}
	return others
}

// noteStart records in a stack's new backup how the stack was started, and adds a note if its files aren't enough to do that again.
// res is the result of the backup's step.
func noteStart(a *backups.Archive, res model.Result) {
	report := readStartReport(res.Output)
	a.Source.Layout.Project.Start = report.completed(a.Source.Layout.Project.Start)

	const commandNotFound = "127"
	isRefused := report.refusalStatus != ""
	refusedFiles := isRefused && report.refusalStatus != commandNotFound

	// A difference without an unset variable is an edit that nobody applied yet. The backup contains that edit, so it needs no note.
	cannotReproduce := report.differs || refusedFiles
	switch variables := report.suspectVariables(); {
	case len(variables) > 0 && cannotReproduce:
		for _, name := range variables {
			a.Notes.Add(source.NoVariable, name)
		}
	case isRefused:
		a.Notes.Add(source.Uncomposed, "status "+report.refusalStatus)
	}
}

// undashed returns a word that a script printed, or "" if that word is a dash, which stands for an empty value.
func undashed(word string) string {
	if word == "-" {
		return ""
	}
	return word
}
