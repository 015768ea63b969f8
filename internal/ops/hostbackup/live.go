package hostbackup

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/machine/coverage"
	"alsbot/internal/machine/source"
	"alsbot/internal/model"
	"alsbot/internal/text/printed"
)

// This file is about running database servers whose files are in an archive of paths.

// liveServer is one such server, as live.sh has printed it.
type liveServer struct {
	source.Part
	isReachable bool // A source can dump the server.
	container   string
	dir         string
}

var liveLine = regexp.MustCompile(`^live=(postgresql|mariadb|mysql|mongodb) (source|container|other):([\w./,-]*) (/.*)$`)

// undumpedServers returns the running servers in the archive of a series, apart from those that the plan also dumps.
func undumpedServers(p model.Plan, work model.SeriesWork, rs model.Results) (found []liveServer) {
	res, _ := resultOf(work, rs)
	for _, line := range printed.Lines(res.Output) {
		m := liveLine.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		s := liveServer{Part: source.Part{Kind: source.Kind(m[1])}, isReachable: m[2] == "source", dir: m[4]}
		switch name := m[3]; {
		case s.isReachable:
			s.Server = name
		case s.Kind.HasServers() && isLastingName(name):
			s.Server, s.isReachable = source.ServerIn(name), true
			fallthrough
		default:
			s.container = name
		}
		dumps := func(other model.SeriesWork) bool { return other.Node == work.Node && s.Includes(other.Part) }
		if !s.isReachable || !slices.ContainsFunc(p.Series, dumps) {
			found = append(found, s)
		}
	}
	return found
}

// title names the server. MongoDB is the only product here that is no kind of source.
func (s liveServer) title() string {
	title := cmp.Or(s.Kind.Title(), "MongoDB")
	if s.container != "" {
		return title + " of the container " + s.container
	}
	return strings.TrimSpace(title + " " + s.Server)
}

// cure says how the server gets a backup that can be trusted.
func (s liveServer) cure(work model.SeriesWork) string {
	if s.isReachable {
		return "Add `" + coverage.Line(source.Source{Kind: s.Kind, Container: s.container, On: []string{work.Node}}) + "` to backup.sources."
	}
	leaveOut := "add " + printed.QuotedName(s.dir, maxQuoted) + " to `exclude`"
	if i := slices.IndexFunc(work.Part.Paths, func(path string) bool { return source.IsWithin(path, s.dir) }); i >= 0 {
		leaveOut = "remove " + source.Quoted(work.Part.Paths[i]) + " from `paths`"
	}
	return fmt.Sprintf("Dump %s with a hook, as %s shows. Then %s.", s.title(), coverage.PageOfDumps, leaveOut)
}
