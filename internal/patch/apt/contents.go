package apt

import (
	"slices"
	"strings"

	"alsbot/internal/nodescript"
)

// This file says how the files of a package get into a running program.

// Language is a language whose modules are read and not mapped, so that /proc doesn't show their old versions.
type Language struct {
	endings, interpreters []string
}

var languages = readLanguages()

// readLanguages reads the list that the scripts have too.
func readLanguages() (all []*Language) {
	for word := range strings.FieldsSeq(nodescript.Text("apt/languages.txt")) {
		endings, interpreters, _ := strings.Cut(word, "=")
		l := &Language{interpreters: strings.Split(interpreters, "|")}
		for ending := range strings.SplitSeq(endings, "|") {
			l.endings = append(l.endings, "."+ending)
		}
		all = append(all, l)
	}

	return all
}

// interpreterPattern returns a regular expression for the beginnings of the file names of all interpreters.
func interpreterPattern() string {
	var all []string
	for _, l := range languages {
		all = append(all, l.interpreters...)
	}
	return strings.Join(all, "|")
}

// modulePattern returns a regular expression for the paths of the modules of all languages.
func modulePattern() string {
	var all []string
	for _, l := range languages {
		all = append(all, l.endings...)
	}
	return "[.](" + strings.ReplaceAll(strings.Join(all, "|"), ".", "") + ")$"
}

func (l *Language) isInterpreter(file string) bool {
	return slices.ContainsFunc(l.interpreters, func(name string) bool { return strings.HasPrefix(file, name) })
}

// Interprets reports whether a process has an interpreter for one of some languages.
func (p Process) Interprets(some []*Language) bool {
	return slices.ContainsFunc(some, func(l *Language) bool { return slices.ContainsFunc(p.Code, l.isInterpreter) })
}

// Contents says what the packages of a source have, apart from their documents.
type Contents struct {
	Files     bool // Files is false for a package that only depends on others.
	Compiled  bool // It has programs or libraries, which /proc shows.
	ForBoot   bool // It has firmware, modules of the kernel or a boot loader.
	Languages []*Language
}

// IsOnlyData reports whether nothing says which programs use the files.
func (c Contents) IsOnlyData() bool { return c.Files && !c.Compiled && len(c.Languages) == 0 }

// add takes one sign of report_signs in users.sh.
func (c *Contents) add(sign string) {
	c.Files = true
	switch sign {
	case "ELF", ".so":
		c.Compiled = true
	case "boot", "lib/firmware", "lib/modules", "lib/grub", "lib/shim":
		c.ForBoot = true
	}

	program, isScript := strings.CutPrefix(sign, "#!")
	for _, l := range languages {
		if slices.Contains(l.endings, sign) || isScript && l.isInterpreter(program) {
			c.Languages = append(c.Languages, l)
		}
	}
}
