package baseline

import (
	"regexp"
	"strconv"
	"strings"
)

// This file distinguishes a site that fails some of its requests from a steady site. A single request would often miss the difference.

// Repeatedly is the subject that makes a host find out whether its sites are steady. sites.pl explains the numbers.
const Repeatedly = "repeat=8,23"

// repeatBriefly is the subject that makes a host find out whether steady sites still are steady.
const repeatBriefly = "repeat=1,11"

// repeatsLine matches a line "repeats REQUEST ANSWER…" of sites.pl. Its fifth group contains the answers.
var repeatsLine = regexp.MustCompile(`^repeats ` + requestPattern + `((?: (?:[2-5]\d\d|[a-z]+))+)$`)

// readRepeats reads the answers to repeated requests.
func (obs *Observation) readRepeats(lines []string) {
	obs.repeats = map[SiteRequest][]HTTPStatus{}
	for _, line := range lines {
		m := repeatsLine.FindStringSubmatch(strings.Clone(line))
		if m == nil {
			continue
		}

		request := requestOf(m)
		for answer := range strings.FieldsSeq(m[5]) {
			obs.repeats[request] = append(obs.repeats[request], statusOf(answer))
		}
	}
}

// requestOf returns the request in the first four groups of a match, which must be those of requestPattern.
func requestOf(match []string) SiteRequest {
	port, _ := strconv.Atoi(match[4]) // The pattern matched a number.
	return SiteRequest{Name: match[1] + siteSuffix, Host: match[2], Address: match[3], Port: port}
}

// failuresOf returns the bad answers that a site gave when the host repeated its request, such as a 500, a timeout or a new 404.
// The answers are compared with the site's Status.
func (obs Observation) failuresOf(s Site) (failures []HTTPStatus) {
	for _, status := range obs.repeats[s.SiteRequest] {
		if s.IsLostIn(Site{Status: status}) {
			failures = append(failures, status)
		}
	}

	return failures
}

// withSteadiness returns a site with a note of how reliably it answered when the host repeated its requests.
// A site has a request for each port, and a failure of any of them sets Unsteady. Otherwise Worked counts the good answers.
func (obs Observation) withSteadiness(s Site) Site {
	for _, request := range obs.sites.Named(s.Name) {
		s.Unsteady = s.Unsteady || len(obs.failuresOf(request)) > 0
	}

	if repeats := len(obs.repeats[s.SiteRequest]); repeats > 0 && !s.Unsteady {
		s.Worked = 1 + repeats
	}

	return s
}

// isSteady reports whether a site is known to have answered every request before the turn.
func (s Site) isSteady() bool { return s.Worked > 0 && !s.Unsteady }

// failsOften reports whether a site that answered every request before a change now fails too many requests to blame chance.
// At its present rate, it must have been likely to fail twice in those earlier requests. A third of the requests is always enough.
// failure is the first bad answer.
func (obs Observation) failsOften(s Site) (failure HTTPStatus, fails bool) {
	const minRequestsBefore = 6 // Two failures in six requests are a third.
	failures := obs.failuresOf(s)
	requestsNow := 1 + len(obs.repeats[s.SiteRequest])
	requestsBefore := max(s.Worked, minRequestsBefore)

	// This is failures/requestsNow >= 2/requestsBefore, without fractions.
	isOften := len(failures)*requestsBefore >= 2*requestsNow
	if !s.isSteady() || !isOften {
		return Unasked, false
	}

	return failures[0], true
}

// Repeats returns the arguments for InspectCommand that make a host ask its sites several times, to find those that fail now and then.
// The sites that did so before the change are asked only once. It returns nil if no site is known to have answered every request.
func (sites Sites) Repeats() []string {
	if len(sites.Where(Site.isSteady)) == 0 {
		return nil
	}

	subjects := []string{repeatBriefly}
	unsteady := sites.Where(func(s Site) bool { return s.Unsteady })
	for _, name := range unsteady.Names() {
		subjects = append(subjects, "once="+Plain(name))
	}

	return subjects
}
