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

// ReadImport reads the output of `kato data import`: its tasks, and the
// applications that could not be deployed again. It returns only what kato
// names, so an empty result is no success.
func ReadImport(out []byte) (Imported, error) {
	var report Imported
	inLostList := false
	err := readLines(out, "kato's report on the import", func(line string) bool {
		if name := strings.TrimSpace(line); inLostList && name != line && !isNoise(line) {
			name = printed.Printable(name, 100)
			if !slices.Contains(report.Lost, name) {
				report.Lost = append(report.Lost, name)
			}
			return true
		}

		if m := taskLine.FindStringSubmatch(line); m != nil {
			inLostList = false
			report.task(printed.Printable(m[1], 100), m[2] != "")
			return true
		}

		beginsLostList := strings.Contains(line, "could not be redeployed")
		inLostList = beginsLostList || inLostList && isNoise(line)
		return beginsLostList || importEnds.MatchString(line)
	})

	return report, err
}

var failure = regexp.MustCompile(`(?i)\b(fail(s|ed|ures?)?|errors?|fatal|abort(ed)?|exception|denied|refused|nok)\b`)

// WhyImportIsSuspect says why the report of an import that ReadImport can't read casts doubt on the import: it is empty, is cut
// off, or has a word of failure. It returns "" if only its layout is unknown.
func WhyImportIsSuspect(out []byte) string {
	lines := slices.DeleteFunc(printed.Lines(out), isNoise)
	if len(lines) == 0 {
		return "kato named nothing that it imported"
	}
	if err := Ended(out); err != nil {
		return err.Error()
	}
	if i := slices.IndexFunc(lines, failurePattern); i >= 0 {
		return "kato printed " + printed.Quotation(lines[i], 120)
	}

	return ""
}

func failurePattern(line string) bool {
	return !isNoise(line) && (failure.MatchString(line) || incompletePattern.MatchString(line))
}

// MentionsFailure reports whether an output, in whatever layout, has a word of failure.
func MentionsFailure(out []byte) bool { return slices.ContainsFunc(printed.Lines(out), failurePattern) }

// LastError quotes the last line of a log that has a word of failure; "" if none has.
func LastError(log []byte) string {
	for _, line := range slices.Backward(printed.Lines(log)) {
		// A line that begins with "==> " is the heading that tail prints above each file.
		if !strings.HasPrefix(line, "==> ") && !isNoise(line) && (failure.MatchString(line) || Complaint([]byte(line)) != "") {
			return printed.Quotation(line, 160)
		}
	}
	return ""
}

// task adds a task of kato's report to the list for its outcome. For the redeployment of an application, it adds only the name.
func (in *Imported) task(text string, succeeded bool) {
	list := &in.Failed
	if app := redeployTask.FindStringSubmatch(text); app != nil {
		text = app[1]
		list = &in.Lost
		if succeeded {
			list = &in.Redeployed
		}
		// kato also prints "ok" for a task that it skipped, so the text is checked too.
	} else if succeeded && !incompletePattern.MatchString(text) {
		list = &in.Done
	}

	*list = append(*list, text)
}
