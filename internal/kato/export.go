package kato

import (
	"regexp"

	"alsbot/internal/text/printed"
)

var (
	// incompletePattern matches lines by which a part of an export or an import is missing.
	incompletePattern = regexp.MustCompile(`(?i)\bexporting .*\b(fail|failed|failure|errors?|nok|aborted|timed out|timeout)\b|` +
		`\b(skipping|skipped|incomplete|unreachable|unable to|could ?n.t|cannot|expected|killed|out of memory|segmentation fault)\b|` +
		`\bnot (all|every|running|exported|dumped|included|saved)\b`)
	changedAsRead = regexp.MustCompile(`(?i)\bfile changed as we read it\b`)
)

// WhyExportIsSuspect quotes the line with which an export casts doubt on an archive
// that can be read: kato calls a part failed or skipped, or a file changed while it was
// read and that made kato's status other than 0. With status 0, any complaint
// does. It is "" if there is no such line.
func WhyExportIsSuspect(out []byte, exit int) string {
	for _, l := range printed.Lines(out) {
		if incompletePattern.MatchString(l) && !isNoise(l) || exit != 0 && changedAsRead.MatchString(l) {
			return printed.Quotation(l, 200)
		}
	}
	if exit == 0 {
		return Complaint(out)
	}
	return ""
}
