package hostbackup

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/printed"
)

// This file records at each backup how a stack was started, and whether its files are enough to do that again.

// startOptions returns the options with which a backup runs start.pl. There are none for a stack that doesn't run or lacks a file.
func (f *facts) startOptions(part source.Part) (options []string) {
	project := part.Layout.Project
	if part.Kind != source.Compose || len(project.Files) == 0 || len(f.absentFiles(project)) > 0 {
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

// noteStart gives a stack's new backup what start.pl has printed.
// A difference without an unset variable is an edit that nobody has applied yet, and the backup has that edit.
func noteStart(a *backups.Archive, res model.Result) {
	start := a.Source.Layout.Project.Start
	profiles := map[string][]string{}
	var unset []string
	var isRead, differs bool
	var status string

	for _, line := range printed.Lines(res.Output) {
		key, value, _ := strings.Cut(line, "=")
		switch words := decodedWords(value); key {
		case "started":
			start.User, start.Home = undashed(words[0]), undashed(words[1])
			start.Directory = undashed(words[2])
			isRead = true
		case "refused":
			status = words[0]
		case "differs":
			differs = true
		case "unset":
			unset = append(unset, words[0])
		case "profile":
			profiles[words[0]] = append(profiles[words[0]], words[1])
		}
	}

	if isRead {
		a.Source.Layout.Project.Start = start.WithProfiles(profiles)
	}

	// start.pl has tried the likely values of these. They are to blame only if no other variable is.
	ofCaller := func(name string) bool { return name == "HOME" || name == "USER" || name == "PWD" }
	if others := slices.DeleteFunc(slices.Clone(unset), ofCaller); len(others) > 0 || !isRead {
		unset = others
	}

	const noProgram = "127"
	isRefused := status != ""
	hasRefusedFiles := isRefused && status != noProgram
	switch {
	case len(unset) > 0 && (differs || hasRefusedFiles):
		for _, name := range unset {
			a.Notes.Add(source.NoVariable, name)
		}
	case isRefused:
		a.Notes.Add(source.Uncomposed, "status "+status)
	}
}

// undashed returns a word of a script, in which a dash stands for nothing.
func undashed(word string) string {
	if word == "-" {
		return ""
	}
	return word
}
