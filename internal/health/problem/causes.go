package problem

import (
	"slices"
	"strings"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model/source"
)

// This file says which problems follow from others.

// relate gives each consequence its cause, and the next step of that cause.
func (s *search) relate() {
	causes := map[string][]Problem{}
	for _, p := range s.all {
		if slices.Contains([]Kind{HostDown, ServiceDown, ServiceMissing, DiskFull}, p.Kind) && !baseline.IsSite(p.Name) {
			causes[p.Host] = append(causes[p.Host], p)
		}
	}

	for i := range s.all {
		p := &s.all[i]
		if s.Contact.Clause != "" && p.Kind != Unreachable && p.Kind != Frozen && !kinds[p.Kind].blocks {
			p.Follows = subjectOfContact
		} else if at := slices.IndexFunc(causes[p.Host], p.followsFrom); at >= 0 {
			cause := causes[p.Host][at]
			p.Follows = cause.Subject
			if p.Kind != Drained && p.Kind != Unfinished {
				p.Next, p.Also = cause.Next, cause.Also
			}
		}
	}
}

// followsFrom reports whether another problem of the same host explains this one. That both are there at once proves no link.
func (p Problem) followsFrom(cause Problem) bool {
	isBackup := (p.Kind == BackupFailed || p.Kind == BackupOverdue) && p.series != nil
	switch cause.Kind {
	case HostDown:
		return p.Kind != HostDown && p.Kind != DataGone
	case DiskFull:
		return cause.hasBackups && isBackup
	default:
		isDump := isBackup && p.series.Good != nil && p.series.Good.Source != nil && cause.stops(p.series.Good.Source.Kind)
		return isDump || p.service == cause.Name
	}
}

// stops reports whether a problem is about the service of a kind of database server.
func (p Problem) stops(kind source.Kind) bool {
	if kind == source.PostgreSQL {
		return strings.HasPrefix(p.Name, "postgres")
	}
	return kind.HasServers() && (strings.HasPrefix(p.Name, "mariadb") || strings.HasPrefix(p.Name, "mysql"))
}

// CauseOfFailure returns the subject of the problem that explains why a run has failed on a host, or "".
// isBackup is true for a run that takes backups.
func (l List) CauseOfFailure(host string, isBackup bool) string {
	for _, p := range l.All {
		switch {
		case p.Kind == Unreachable, p.Kind == HostDown && p.Host == host:
			return p.Subject
		case isBackup && p.Kind == DiskFull && p.Host == host && p.hasBackups:
			return p.Subject
		}
	}

	cause := ""
	for _, p := range l.All {
		if isBackup && p.Host == host && p.series != nil && p.series.HasFailed() {
			if p.Follows == "" {
				return ""
			}
			cause = p.Follows
		}
	}

	return cause
}
