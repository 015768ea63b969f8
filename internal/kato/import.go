package kato

import (
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/text/printed"
)

// Imported is what `kato data import` reports.
type Imported struct {
	Done       []string // tasks that ended ok: "10.0.0.11: importing mysql"
	Failed     []string // tasks that failed
	Redeployed []string // applications that were deployed again
	Lost       []string // applications that could not be deployed again
}

var (
	taskLine     = regexp.MustCompile(`(?i)^(\S.*?)\s*\.\.\.\s*(?:(ok|done)|failed|failure|error)$`)
	redeployTask = regexp.MustCompile(`(?i)^(?:\S+: )?redeploying (?:app(?:lication)? )?(\S+)$`)
	importEnds   = regexp.MustCompile(`(?i)^import (complete|finished|done)\b`)
)

// ReadImport reads the output of `kato data import`: its tasks, and the applications that could not be deployed again. It returns only
// what kato names, so an empty result doesn't prove that the import worked.
func ReadImport(out []byte) (Imported, error) {
	var report Imported
	// The applications that could not be deployed again are indented below a heading.
	inLostList := false
	err := readLines(out, "kato's report on the import", func(line string) (isUnderstood bool) {
		trimmed := strings.TrimSpace(line)
		isIndented := trimmed != line
		if inLostList && isIndented && !isNoise(line) {
			if name := printed.Printable(trimmed, 100); !slices.Contains(report.Lost, name) {
				report.Lost = append(report.Lost, name)
			}
			return true
		}

		if m := taskLine.FindStringSubmatch(line); m != nil {
			inLostList = false
			succeeded := m[2] != ""
			report.addTask(printed.Printable(m[1], 100), succeeded)
			return true
		}

		if strings.Contains(line, "could not be redeployed") {
			inLostList = true
			return true
		}

		// Any other line ends the list, unless it is noise.
		inLostList = inLostList && isNoise(line)
		return importEnds.MatchString(line)
	})

	return report, err
}

var failureWord = regexp.MustCompile(`(?i)\b(fail(s|ed|ures?)?|errors?|fatal|abort(ed)?|exception|denied|refused|nok)\b`)

// WhyImportIsSuspect examines the report of an import that ReadImport can't read. It says why that report makes the import suspect: it is
// empty, is cut off, or has a word of failure. It returns "" if only its layout is unknown.
func WhyImportIsSuspect(out []byte) string {
	lines := linesWithoutNoise(out)
	if len(lines) == 0 {
		return "kato named nothing that it imported"
	}
	if err := Ended(out); err != nil {
		return err.Error()
	}
	if i := slices.IndexFunc(lines, isFailureLine); i >= 0 {
		return "kato printed " + printed.Quotation(lines[i], 120)
	}

	return ""
}

// isFailureLine reports whether a line of kato's output has a word of failure, or says that a part of an export or import is missing.
// Noise, such as a login banner or harmless progress, never counts.
func isFailureLine(line string) bool {
	if isNoise(line) {
		return false
	}
	return failureWord.MatchString(line) || incompletePattern.MatchString(line)
}

// MentionsFailure reports whether an output, in whatever layout, has a word of failure.
func MentionsFailure(out []byte) bool { return slices.ContainsFunc(printed.Lines(out), isFailureLine) }

// LastError quotes the last line of a log that has a word of failure or looks like an error message. It returns "" if there is none.
func LastError(log []byte) string {
	for _, line := range slices.Backward(printed.Lines(log)) {
		// A line that begins with "==> " is the heading that tail prints above each file.
		if strings.HasPrefix(line, "==> ") || isNoise(line) {
			continue
		}
		if failureWord.MatchString(line) || Complaint([]byte(line)) != "" {
			return printed.Quotation(line, 160)
		}
	}
	return ""
}

// addTask adds a task of kato's report to the list for its outcome. For the redeployment of an application, it adds only the name.
func (report *Imported) addTask(text string, succeeded bool) {
	app := redeployTask.FindStringSubmatch(text)
	switch {
	case app != nil && succeeded:
		report.Redeployed = append(report.Redeployed, app[1])
	case app != nil:
		report.Lost = append(report.Lost, app[1])
	// kato also prints "ok" for a task that it skipped, so the text is checked too.
	case succeeded && !incompletePattern.MatchString(text):
		report.Done = append(report.Done, text)
	default:
		report.Failed = append(report.Failed, text)
	}
}
