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

// readLanguages reads the list of languages that the scripts use too. Each of its words is ENDINGS=INTERPRETERS, and both parts are
// separated by "|".
func readLanguages() (parsed []*Language) {
	for word := range strings.FieldsSeq(nodescript.Text("apt/languages.txt")) {
		endings, interpreters, _ := strings.Cut(word, "=")
		language := &Language{interpreters: strings.Split(interpreters, "|")}
		for ending := range strings.SplitSeq(endings, "|") {
			language.endings = append(language.endings, "."+ending)
		}
		parsed = append(parsed, language)
	}

	return parsed
}

// interpreterPattern returns a regular expression for the beginnings of the file names of all interpreters.
func interpreterPattern() string {
	var interpreters []string
	for _, l := range languages {
		interpreters = append(interpreters, l.interpreters...)
	}
	return strings.Join(interpreters, "|")
}

// modulePattern returns a regular expression for the paths of the modules of all languages.
func modulePattern() string {
	var endings []string
	for _, l := range languages {
		endings = append(endings, l.endings...)
	}
	return "[.](" + strings.ReplaceAll(strings.Join(endings, "|"), ".", "") + ")$"
}

// isInterpreter reports whether a file name begins like that of an interpreter of the language, as python3.11 does.
func (l *Language) isInterpreter(file string) bool {
	return slices.ContainsFunc(l.interpreters, func(name string) bool { return strings.HasPrefix(file, name) })
}

// Interprets reports whether a process runs an interpreter for one of some languages.
func (p Process) Interprets(wanted []*Language) bool {
	for _, language := range wanted {
		if slices.ContainsFunc(p.Code, language.isInterpreter) {
			return true
		}
	}
	return false
}

// Contents says what kinds of files the packages of a source contain, apart from their documentation.
type Contents struct {
	Files     bool // Files is false for a package that only depends on others.
	Compiled  bool // The packages contain programs or libraries, which /proc shows.
	ForBoot   bool // The packages contain firmware, modules of the kernel or a boot loader.
	Languages []*Language
}

// IsOnlyData reports whether nothing says which programs use the files.
func (c Contents) IsOnlyData() bool { return c.Files && !c.Compiled && len(c.Languages) == 0 }

// add records one sign of what kind of files a package contains, such as compiled programs, boot files or Python modules. A sign is
// what report_signs in users.sh prints: "ELF", the ending of a name, a directory, or "#!" with the interpreter of a script.
func (c *Contents) add(sign string) {
	c.Files = true
	switch sign {
	case "ELF", ".so":
		c.Compiled = true
	case "boot", "lib/firmware", "lib/modules", "lib/grub", "lib/shim":
		c.ForBoot = true
	}

	program, isScript := strings.CutPrefix(sign, "#!")
	for _, language := range languages {
		isModule := slices.Contains(language.endings, sign)
		isItsScript := isScript && language.isInterpreter(program)
		if isModule || isItsScript {
			c.Languages = append(c.Languages, language)
		}
	}
}
