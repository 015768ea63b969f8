package kato

import (
	"regexp"

	"alsbot/internal/text/printed"
)

var (
	// incompletePattern matches lines which say that a part of an export or an import is missing.
	incompletePattern = regexp.MustCompile(`(?i)\bexporting .*\b(fail|failed|failure|errors?|nok|aborted|timed out|timeout)\b|` +
		`\b(skipping|skipped|incomplete|unreachable|unable to|could ?n.t|cannot|expected|killed|out of memory|segmentation fault)\b|` +
		`\bnot (all|every|running|exported|dumped|included|saved)\b`)
	changedAsRead = regexp.MustCompile(`(?i)\bfile changed as we read it\b`)
)

// WhyExportIsSuspect quotes the line of `kato data export` that makes its archive suspect, although the archive can be read. Such a line
// calls a part failed or skipped. With an exit status other than 0, it may also say that a file changed while it was read.
// With status 0, any error message counts. It returns "" if there is no such line.
func WhyExportIsSuspect(out []byte, exit int) string {
	for _, line := range printed.Lines(out) {
		reportsMissingPart := incompletePattern.MatchString(line) && !isNoise(line)
		reportsChangedFile := exit != 0 && changedAsRead.MatchString(line)
		if reportsMissingPart || reportsChangedFile {
			return printed.Quotation(line, 200)
		}
	}

	if exit == 0 {
		return Complaint(out)
	}
	return ""
}
