package baseline

import (
	"regexp"
	"strconv"
	"strings"
)

// This file tells a site that fails some of its requests from a steady one. A single request would often miss that.

// Repeatedly is the subject with which a look finds out whether its sites are steady. sites.pl explains the numbers.
const Repeatedly = "repeat=8,23"

// briefly is the subject with which a look finds out whether steady sites still are.
const briefly = "repeat=1,11"

var repeatsLine = regexp.MustCompile(`^repeats ` + requestPattern + `((?: (?:[2-5]\d\d|[a-z]+))+)$`)

// readRepeats reads the answers to repeated requests.
func (l *Observation) readRepeats(lines []string) {
	l.repeats = map[SiteRequest][]HTTPStatus{}
	for _, line := range lines {
		m := repeatsLine.FindStringSubmatch(strings.Clone(line))
		if m == nil {
			continue
		}

		request := requestOf(m)
		for answer := range strings.FieldsSeq(m[5]) {
			l.repeats[request] = append(l.repeats[request], statusOf(answer))
		}
	}
}

// requestOf returns the request in the first four groups of a match.
func requestOf(m []string) SiteRequest {
	port, _ := strconv.Atoi(m[4]) // The pattern has matched a number.
	return SiteRequest{Name: m[1] + siteSuffix, Host: m[2], Address: m[3], Port: port}
}

// failuresOf returns the answers to the repetitions of a site's request that are worse than the site's own.
func (l Observation) failuresOf(s Site) (failures []HTTPStatus) {
	for _, status := range l.repeats[s.SiteRequest] {
		if s.IsLostIn(Site{Status: status}) {
			failures = append(failures, status)
		}
	}

	return failures
}

// withSteadiness returns a site of the look with what its repetitions say. One request that is unsteady makes its whole site so.
func (l Observation) withSteadiness(s Site) Site {
	for _, same := range l.sites.Named(s.Name) {
		s.Unsteady = s.Unsteady || len(l.failuresOf(same)) > 0
	}

	if repeats := len(l.repeats[s.SiteRequest]); repeats > 0 && !s.Unsteady {
		s.Worked = 1 + repeats
	}

	return s
}

// isSteady reports whether a site is known to have answered every request before the turn.
func (s Site) isSteady() bool { return s.Worked > 0 && !s.Unsteady }

// failsOften returns a failure of a steady site, if it fails so often that it would have done so twice in the requests before the turn.
// A third of the requests is always enough.
func (l Observation) failsOften(s Site) (failure HTTPStatus, fails bool) {
	failures := l.failuresOf(s)
	asked := 1 + len(l.repeats[s.SiteRequest])
	if !s.isSteady() || len(failures)*max(s.Worked, 6) < 2*asked {
		return Unasked, false
	}

	return failures[0], true
}

// Repeats returns the further subjects with which a look repeats the requests of the steady sites.
func (all Sites) Repeats() []string {
	if len(all.Where(Site.isSteady)) == 0 {
		return nil
	}

	subjects := []string{briefly}
	for _, name := range all.Where(func(s Site) bool { return s.Unsteady }).Names() {
		subjects = append(subjects, "once="+Plain(name))
	}

	return subjects
}
