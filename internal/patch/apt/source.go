package apt

import (
	"net/url"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/text/printed"
)

// FailedSource is a source of packages whose lists apt couldn't refresh.
type FailedSource struct {
	// Name contains the server and the suite. It lacks the path, in which some vendors put a customer's token.
	Name string
	// reason is what apt printed, which is untrusted.
	reason string
}

// failedSourceOf reads "URL REASON", where URL is the directory of the source's Release file.
func failedSourceOf(line string) FailedSource {
	address, reason, _ := strings.Cut(line, " ")
	archive, suite, hasSuite := strings.Cut(strings.TrimSuffix(address, "/"), "/dists/")
	name := archive
	if parsed, err := url.Parse(archive); err == nil && parsed.Host != "" {
		name = parsed.Host
	}

	// The reason may quote the URL, whose path may contain a customer's token.
	reason = strings.ReplaceAll(reason, strings.TrimSuffix(archive, "/."), name)
	name = printed.QuotedName(name, 80)
	if hasSuite {
		name += " (" + printed.QuotedName(suite, 40) + ")"
	}

	return FailedSource{Name: name, reason: reason}
}

// Explain returns a clause that says which source failed on some nodes and why, and what to do about it.
func (s FailedSource) Explain(nodes string) (clause string, fix model.Advice) {
	return nodes + " couldn't refresh the source " + s.Name + Blocker{Detail: s.reason}.quoted(), refreshAdvice(s.reason)
}

// refreshAdvice says what to do about an error of apt-get update.
func refreshAdvice(reason string) model.Advice {
	if strings.Contains(reason, " changed its ") {
		return model.Advise("If you expect that change, accept it with %s there.",
			model.Typed("sudo apt-get update --allow-releaseinfo-change"))
	}
	return model.Advise("Run %s there, and fix the source that fails.", model.Typed("sudo apt-get update"))
}
