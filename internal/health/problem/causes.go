package problem

import (
	"slices"
	"strings"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model/source"
)

// This file says which problems follow from others.

// linkCauses sets Follows in each problem that another problem explains, such as a backup that failed because its disk is full.
// Lost contact with the cluster explains nearly everything.
// A problem that has its cause on the same host also takes over the suggested commands of that cause.
func (s *search) linkCauses() {
	causesByHost := map[string][]Problem{}
	for _, p := range s.all {
		canBeCause := slices.Contains([]Kind{HostDown, ServiceDown, ServiceMissing, DiskFull}, p.Kind)
		if canBeCause && !baseline.IsSite(p.Name) {
			causesByHost[p.Host] = append(causesByHost[p.Host], p)
		}
	}

	isUnreachable := s.Contact.Clause != ""
	for i := range s.all {
		p := &s.all[i]
		// A kind that blocks, such as a run with an unknown outcome, keeps changes waiting until a person acts.
		isIndependentOfContact := p.Kind == Unreachable || p.Kind == Frozen || kinds[p.Kind].blocks
		if isUnreachable && !isIndependentOfContact {
			p.Follows = subjectOfContact
			continue
		}

		causes := causesByHost[p.Host]
		index := slices.IndexFunc(causes, p.followsFrom)
		if index < 0 {
			continue
		}

		cause := causes[index]
		p.Follows = cause.Subject
		if p.Kind != Drained && p.Kind != Unfinished { // These two keep their own next steps.
			p.Next, p.Also = cause.Next, cause.Also
		}
	}
}

// followsFrom reports whether cause, another problem of the same host, explains p.
// Two problems aren't linked only because they exist at the same time.
func (p Problem) followsFrom(cause Problem) bool {
	isFailedOrOverdue := p.Kind == BackupFailed || p.Kind == BackupOverdue
	isBackup := isFailedOrOverdue && p.series != nil

	switch cause.Kind {
	case HostDown:
		return p.Kind != HostDown && p.Kind != DataGone
	case DiskFull:
		// A full disk explains a failed or overdue backup only if the backups are written to that disk.
		return cause.hasBackups && isBackup
	default: // The cause is a service that is down or missing.
		hasSource := isBackup && p.series.Good != nil && p.series.Good.Source != nil
		isDumpOfService := hasSource && cause.isAboutServerOf(p.series.Good.Source.Kind)
		// p.service is the service behind a failed web site or check.
		return isDumpOfService || p.service == cause.Name
	}
}

// isAboutServerOf reports whether a problem is about the service of the database server that a kind of backup source needs.
func (p Problem) isAboutServerOf(kind source.Kind) bool {
	if kind == source.PostgreSQL {
		return strings.HasPrefix(p.Name, "postgres")
	}
	isMySQL := strings.HasPrefix(p.Name, "mariadb") || strings.HasPrefix(p.Name, "mysql")
	return kind.HasServers() && isMySQL
}

// CauseOfFailure returns the ID of the problem that explains why a run failed on a host, such as "db1:disk:/data", or "".
// isBackup is true for a run that takes backups.
func (l List) CauseOfFailure(host string, isBackup bool) string {
	for _, p := range l.All {
		isHostDown := p.Kind == HostDown && p.Host == host
		isBackupDiskFull := p.Kind == DiskFull && p.Host == host && p.hasBackups
		switch {
		case p.Kind == Unreachable, isHostDown:
			return p.Subject
		case isBackup && isBackupDiskFull:
			return p.Subject
		}
	}
	if !isBackup {
		return ""
	}

	// Otherwise the failure is explained only if each failed backup of the host, such as that of a database,
	// has another problem as its cause.
	cause := ""
	for _, p := range l.All {
		isFailedSeries := p.series != nil && p.series.HasFailed()
		if p.Host == host && isFailedSeries {
			if p.Follows == "" {
				return ""
			}
			cause = p.Follows
		}
	}

	return cause
}
