package baseline

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// This file has the requests that a host sends to its own sites, and reads their answers. sites.pl describes the lines.

const siteSuffix = ".site"

// defaultSite is the name of what answers a request without a name.
const defaultSite = "default" + siteSuffix

// IsSite reports whether a name is that of a site.
func IsSite(name string) bool { return strings.HasSuffix(name, siteSuffix) && name[0] != '/' }

// SiteRequest is one GET for the path /, with the redirects that stay on the host. A site has one for each port.
type SiteRequest struct {
	Name string `json:"name"` // Name has the suffix ".site".
	// Host is the name that is sent, if there is one. It is never looked up.
	Host    string `json:"host,omitempty"`
	Address string `json:"address"`
	Port    int    `json:"port"`
}

// HTTPStatus is a status of HTTP, or the reason why there is none.
type HTTPStatus int

// The reasons.
const (
	Unasked HTTPStatus = -iota // The host couldn't send the request.
	Closed                     // The connection was refused, or ended without an answer.
	Hangs
	Away // The address isn't the host's at present, so nothing was sent.
)

const (
	clientError     HTTPStatus = 400
	tooManyRequests HTTPStatus = 429
	serverError     HTTPStatus = 500
	badGateway      HTTPStatus = 502
	unavailable     HTTPStatus = 503
	gatewayTimeout  HTTPStatus = 504
)

// IsAnswer reports whether a status is one of HTTP.
func (s HTTPStatus) IsAnswer() bool { return s > 0 }

// IsGood reports whether a site has answered below 500.
func (s HTTPStatus) IsGood() bool { return s.IsAnswer() && s < serverError }

// IsOfGateway reports whether a server says that what stands behind it doesn't answer.
func (s HTTPStatus) IsOfGateway() bool {
	return s >= badGateway && s <= gatewayTimeout
}

// Site is a request with its answer.
type Site struct {
	SiteRequest
	Status HTTPStatus `json:"status"`
	// Server is the service, container or program that listens, if that is known.
	Server string `json:"server,omitempty"`
	// Only is set in a baseline if the site has answered only before the drain, or only after it.
	Only DrainStage `json:"only,omitempty"`

	// Unsteady is set in a baseline if the site has failed some requests before the turn.
	Unsteady bool `json:"unsteady,omitempty"`
	// Worked is set in a baseline if the site was asked repeatedly before the turn. It counts those requests, of which none failed.
	Worked int `json:"worked,omitempty"`
	// mayReject is true if a 4xx is no loss, whatever the site has answered before.
	mayReject bool
	// isRefused is true if the status may come from a rate limit, and says nothing about the site.
	isRefused bool
}

// Fails reports whether a site was asked, and doesn't work.
func (s Site) Fails() bool {
	return !s.Status.IsGood() && !s.isRefused && s.Status != Unasked && s.Status != Away
}

// Works reports whether a site itself has answered below 500.
func (s Site) Works() bool { return s.Status.IsGood() && !s.isRefused }

// isKeptBy reports whether a later answer to the same request is as good as the site's own.
func (s Site) isKeptBy(now Site) bool {
	isNewRejection := now.Status >= clientError && now.Status != tooManyRequests && s.Status < clientError && !s.mayReject
	return now.Status.IsGood() && !isNewRejection
}

// IsLostIn reports whether a later answer to the same request shows that the site no longer works.
func (s Site) IsLostIn(now Site) bool { return now.Fails() || now.Works() && !s.isKeptBy(now) }

// Sites are the sites of one host.
type Sites []Site

// Find returns the site with a request. Without one, its status is Unasked.
func (all Sites) Find(r SiteRequest) (_ Site, found bool) {
	if i := slices.IndexFunc(all, func(s Site) bool { return s.SiteRequest == r }); i >= 0 {
		return all[i], true
	}
	return Site{}, false
}

// Where returns the sites for which keep is true.
func (all Sites) Where(keep func(Site) bool) (kept Sites) {
	for _, s := range all {
		if keep(s) {
			kept = append(kept, s)
		}
	}
	return kept
}

// Named returns the sites that have one of some names.
func (all Sites) Named(names ...string) Sites {
	return all.Where(func(s Site) bool { return slices.Contains(names, s.Name) })
}

// HasPort reports whether one of the sites is on a port.
func (all Sites) HasPort(port int) bool {
	return slices.ContainsFunc(all, func(s Site) bool { return s.Port == port })
}

// Names returns each name once.
func (all Sites) Names() (names []string) {
	for _, s := range all {
		names = union(names, []string{s.Name})
	}
	return names
}

// Subjects returns the subjects with which a look sends these requests.
func (all Sites) Subjects() (subjects []string) {
	for _, s := range all {
		subjects = append(subjects, fmt.Sprintf("site=%s,%s,%s,%d", Plain(s.Name), s.Host, s.Address, s.Port))
	}
	return subjects
}

// AllSites returns the subjects with which a look finds and asks the sites of its host. The known ones get more time to answer.
func AllSites(ignore Patterns, known Sites) []string {
	if ignore.HasAll() || ignore.hasPart(PartSites) {
		return nil
	}
	subjects := append(known.Subjects(), "find=sites")
	for _, pattern := range ignore.ofSites() {
		subjects = append(subjects, "skip="+pattern)
	}
	return subjects
}

// MaxRequests limits the requests of a host, which asks for 20 names and for 4 addresses on each of two ports.
const MaxRequests = 48

// requestPattern matches a request as sites.pl writes it.
const requestPattern = `([a-z0-9][a-z0-9._-]{0,252}),([a-z0-9._-]{0,253}),([0-9a-f:.]{2,45}),(80|443)`

var (
	siteLine = regexp.MustCompile(`^site ` + requestPattern + ` ([2-5]\d\d|[a-z]+)(?: (/[\w./-]{0,60}))?( limited)?$`)
	// notInPattern matches the characters of a name that a message doesn't repeat.
	notInPattern = regexp.MustCompile(`[^\w.*~^$\\()\[\]+?-]`)
	reasons      = map[string]HTTPStatus{"closed": Closed, "hangs": Hangs, "away": Away}
)

func (l *Observation) readSites(all sections) {
	lines := all["sites"]
	l.hasSites = slices.Contains(lines, "end")
	if lines != nil && !l.hasSites {
		l.Gaps = append(l.Gaps, NoSites)
	}

	l.readTargets(lines)
	l.readRepeats(lines)
	l.redirects = map[SiteRequest]string{}
	for _, line := range lines {
		if name, isUnasked := strings.CutPrefix(line, "unasked "); isUnasked {
			l.unaskedSites = append(l.unaskedSites, notInPattern.ReplaceAllString(name[:min(len(name), 80)], "?")+siteSuffix)
		}

		m := siteLine.FindStringSubmatch(strings.Clone(line)) // A site must not keep the whole answer in memory.
		if m == nil || len(l.sites) >= 2*MaxRequests {
			continue
		}

		s := Site{SiteRequest: requestOf(m), Status: statusOf(m[5])}
		l.redirects[s.SiteRequest] = m[6]
		s.Server = strings.Clone(l.serverOn(s.Port))
		s.isRefused = s.Status == tooManyRequests || s.Status == unavailable && m[7] != ""
		l.sites = append(l.sites, s)
	}
}

// statusOf reads an answer of sites.pl.
func statusOf(answer string) HTTPStatus {
	if status, err := strconv.Atoi(answer); err == nil {
		return HTTPStatus(status)
	}

	return reasons[answer]
}

// serverOn returns the service, container or program that listens on a port, or "".
func (l Observation) serverOn(port int) string {
	for _, p := range l.loginPrograms() {
		if p.Port == port {
			return p.Name
		}
	}

	for _, on := range l.listeners {
		if on.Number == port && l.Unit(on.unit).Exists() {
			return on.unit
		}
	}

	return ""
}
