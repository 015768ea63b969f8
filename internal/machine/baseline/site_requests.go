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

// IsSite reports whether a name is that of a site, and not a path that happens to end in ".site".
func IsSite(name string) bool { return strings.HasSuffix(name, siteSuffix) && name[0] != '/' }

// SiteRequest is one GET for the path /, with the redirects that stay on the host. A site has one for each port.
type SiteRequest struct {
	Name string `json:"name"` // Name has the suffix ".site".
	// Host is the name that is sent in the request, if there is one. It is never resolved.
	Host    string `json:"host,omitempty"`
	Address string `json:"address"`
	Port    int    `json:"port"`
}

// HTTPStatus is a status of HTTP, or the reason why there is none.
type HTTPStatus int

// The reasons why a request has no status. None of them is above zero.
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

// IsGood reports whether a site answered with a status below 500.
func (s HTTPStatus) IsGood() bool { return s.IsAnswer() && s < serverError }

// IsOfGateway reports whether a status is 502, 503 or 504, with which a proxy says that its back end doesn't answer.
func (s HTTPStatus) IsOfGateway() bool {
	return s >= badGateway && s <= gatewayTimeout
}

// Site is a request with its answer.
type Site struct {
	SiteRequest
	Status HTTPStatus `json:"status"`
	// Server is the service, container or program that listens, if that is known.
	Server string `json:"server,omitempty"`
	// Only is set in a baseline if the site answered only before the drain, or only after it.
	Only DrainStage `json:"only,omitempty"`

	// Unsteady is set in a baseline if the site failed some requests before the turn.
	Unsteady bool `json:"unsteady,omitempty"`
	// Worked is set in a baseline if the site was asked repeatedly before the turn. It counts those requests, of which none failed.
	Worked int `json:"worked,omitempty"`
	// mayReject is true if a 4xx is no loss, whatever the site answered before.
	mayReject bool
	// isRateLimited is true if the status may come from a rate limit, and says nothing about the site.
	isRateLimited bool
}

// Fails reports whether a site was asked, and doesn't work.
func (s Site) Fails() bool {
	wasSent := s.Status != Unasked && s.Status != Away
	return wasSent && !s.Status.IsGood() && !s.isRateLimited
}

// Works reports whether a site answered below 500, and the answer didn't come from a rate limit.
func (s Site) Works() bool { return s.Status.IsGood() && !s.isRateLimited }

// stillWorksIn reports whether a later answer to the same request is as good as the site's own. It must be below 500, and must not be
// a 4xx that is new. 429 comes from a rate limit, so it doesn't count as a new 4xx.
func (s Site) stillWorksIn(later Site) bool {
	rejectsNow := later.Status >= clientError && later.Status != tooManyRequests
	mustAccept := s.Status < clientError && !s.mayReject
	isNewRejection := rejectsNow && mustAccept
	return later.Status.IsGood() && !isNewRejection
}

// IsLostIn reports whether a later answer to the same request shows that the site no longer works.
func (s Site) IsLostIn(later Site) bool {
	isNewRejection := later.Works() && !s.stillWorksIn(later)
	return later.Fails() || isNewRejection
}

// Sites are the sites of one host.
type Sites []Site

// Find returns the site that has a request. If there is none, it returns the zero Site, whose status is Unasked.
func (sites Sites) Find(r SiteRequest) (_ Site, found bool) {
	if i := slices.IndexFunc(sites, func(s Site) bool { return s.SiteRequest == r }); i >= 0 {
		return sites[i], true
	}
	return Site{}, false
}

// Where returns the sites for which keep is true.
func (sites Sites) Where(keep func(Site) bool) (kept Sites) {
	for _, s := range sites {
		if keep(s) {
			kept = append(kept, s)
		}
	}
	return kept
}

// Named returns the sites that have one of the names.
func (sites Sites) Named(names ...string) Sites {
	return sites.Where(func(s Site) bool { return slices.Contains(names, s.Name) })
}

// HasPort reports whether one of the sites is on a port.
func (sites Sites) HasPort(port int) bool {
	return slices.ContainsFunc(sites, func(s Site) bool { return s.Port == port })
}

// Names returns the names of the sites, without duplicates.
func (sites Sites) Names() (names []string) {
	for _, s := range sites {
		names = union(names, []string{s.Name})
	}
	return names
}

// Subjects returns the subjects that make InspectCommand send the requests of these sites.
func (sites Sites) Subjects() (subjects []string) {
	for _, s := range sites {
		subjects = append(subjects, fmt.Sprintf("site=%s,%s,%s,%d", Plain(s.Name), s.Host, s.Address, s.Port))
	}
	return subjects
}

// AllSites returns the arguments for an inspection that make a host find all its web sites and send them requests.
// The known sites get more time to answer. It returns nil if the config ignores all sites.
func AllSites(ignore Patterns, known Sites) []string {
	if ignore.HasAll() || ignore.hasPart(PartSites) {
		return nil
	}
	subjects := append(known.Subjects(), "find=sites")
	for _, pattern := range ignore.sitePatterns() {
		subjects = append(subjects, "skip="+pattern)
	}
	return subjects
}

// MaxRequests limits the requests of a host, which asks for 20 names and for 4 addresses on each of two ports.
const MaxRequests = 48

// requestPattern matches a request as sites.pl writes it.
const requestPattern = `([a-z0-9][a-z0-9._-]{0,252}),([a-z0-9._-]{0,253}),([0-9a-f:.]{2,45}),(80|443)`

var (
	// siteLine matches a line "site REQUEST ANSWER" of sites.pl, with an optional path and an optional word "limited".
	siteLine = regexp.MustCompile(`^site ` + requestPattern + ` ([2-5]\d\d|[a-z]+)(?: (/[\w./-]{0,60}))?( limited)?$`)
	// unsafeInName matches the characters of a name that a message doesn't repeat.
	unsafeInName = regexp.MustCompile(`[^\w.*~^$\\()\[\]+?-]`)
	// statusByWord translates the words that sites.pl prints for a request without a status.
	statusByWord = map[string]HTTPStatus{"closed": Closed, "hangs": Hangs, "away": Away}
)

// readSites reads how a host's web sites answered its own requests, from the output of sites.pl.
// If that output is cut off, it notes in Gaps that the sites can't be compared.
func (obs *Observation) readSites(output sections) {
	lines := output["sites"]
	obs.hasSites = slices.Contains(lines, "end")
	if lines != nil && !obs.hasSites {
		obs.Gaps = append(obs.Gaps, NoSites)
	}

	obs.readTargets(lines)
	obs.readRepeats(lines)
	obs.redirects = map[SiteRequest]string{}
	for _, line := range lines {
		if name, isUnasked := strings.CutPrefix(line, "unasked "); isUnasked {
			printable := unsafeInName.ReplaceAllString(name[:min(len(name), 80)], "?")
			obs.unaskedSites = append(obs.unaskedSites, printable+siteSuffix)
		}

		m := siteLine.FindStringSubmatch(strings.Clone(line)) // A site must not keep the whole answer in memory.
		if m == nil || len(obs.sites) >= 2*MaxRequests {
			continue
		}

		answer, redirectPath := m[5], m[6]
		hasRateLimit := m[7] != ""
		s := Site{SiteRequest: requestOf(m), Status: statusOf(answer)}
		s.Server = strings.Clone(obs.serverOnPort(s.Port))
		mayBeLimited := s.Status == unavailable && hasRateLimit
		s.isRateLimited = s.Status == tooManyRequests || mayBeLimited

		obs.redirects[s.SiteRequest] = redirectPath
		obs.sites = append(obs.sites, s)
	}
}

// statusOf reads an answer of sites.pl, which is a number or a word. An unknown word gives Unasked.
func statusOf(answer string) HTTPStatus {
	if status, err := strconv.Atoi(answer); err == nil {
		return HTTPStatus(status)
	}

	return statusByWord[answer]
}

// serverOnPort returns the service, container or program that listens on a port, or "".
func (obs Observation) serverOnPort(port int) string {
	for _, p := range obs.loginPrograms() {
		if p.Port == port {
			return p.Name
		}
	}

	for _, socket := range obs.listeners {
		if socket.Number == port && obs.Unit(socket.unit).Exists() {
			return socket.unit
		}
	}

	return ""
}
