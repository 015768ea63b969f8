package baseline

import (
	"slices"
	"strings"

	"alsbot/internal/nodescript"
)

var (
	inspectScript  = nodescript.Load("baseline/look.sh")
	precheckScript = nodescript.Load("baseline/foresee.sh")
	glanceScript   = nodescript.Load("baseline/glance.sh")
	startScript    = nodescript.Load("baseline/start.sh")
	renewScript    = nodescript.Load("baseline/renew.sh")
	restartScript  = nodescript.Load("baseline/restart.sh")
	journalScript  = nodescript.Load("baseline/last_words.sh")
)

// InspectCommand returns the command whose output Read takes. A subject is a unit to read even if systemd hasn't loaded it, or a
// unit's file whose package is needed. Docker is asked only if a subject is a container. Sites are asked only for the subjects from
// Sites.Subjects and AllSites.
func InspectCommand(subjects ...string) []string {
	asksDocker := slices.ContainsFunc(subjects, IsContainer)
	return inspectScript.Command(arguments(subjects, asksDocker)...)
}

// OnlyActive makes InspectCommand or PrecheckCommand several times quicker. The observation then lacks the inactive units that are no
// subjects, so it shows what runs and which configs fail, but may be wrong about what a boot would start.
func OnlyActive(command []string) []string { return append(command, "active") }

// arguments returns the arguments of the scripts that inspect a host, look.sh and foresee.sh. A subject is something to inspect:
// a unit such as nginx.service, or an option such as find=sites. It leaves out the bare names of containers and sites, which systemd
// doesn't know. With asksDocker, the script lists all containers.
func arguments(subjects []string, asksDocker bool) (args []string) {
	for _, subject := range subjects {
		isOption := strings.Contains(subject, "=")
		isContainerOrSite := IsContainer(subject) || IsSite(subject)
		if isOption || !isContainerOrSite {
			args = append(args, subject)
		}
	}

	if asksDocker {
		return append(args, "containers")
	}
	return args
}

// PrecheckCommand returns the command that inspects a host before a change. It reads all that InspectCommand reads, and what Take and
// Observation.RestartRisks need besides. It runs the tests of the services' configs.
func PrecheckCommand(subjects ...string) []string {
	const asksDocker = true
	return precheckScript.Command(arguments(subjects, asksDocker)...)
}

// GlanceCommand returns a command that is cheap enough to run every few minutes. Its output serves only Observation.Services,
// Observation.Disks and the comparison of sites. The subjects are those of sites, and units to read even if they are inactive.
func GlanceCommand(subjects ...string) []string { return glanceScript.Command(subjects...) }

// StartCommand returns the command that orders the start of some units.
func StartCommand(units ...string) []string { return startScript.Command(units...) }

// RenewCommand returns the command that orders the restart of some units and containers. A unit that is stopped stays stopped.
func RenewCommand(units ...string) []string { return renewScript.Command(units...) }

// RestartCommand returns the command that restarts a unit, and waits for that. With onlyStart, it leaves a running unit alone.
func RestartCommand(unit string, onlyStart bool) []string {
	if onlyStart {
		return restartScript.Command("start", unit)
	}
	return restartScript.Command("restart", unit)
}

// RestartedBy returns the unit that a command restarts. isRestart is false unless RestartCommand made the command, without onlyStart.
func RestartedBy(argv []string) (unit string, isRestart bool) {
	if len(argv) == 0 {
		return "", false
	}

	unit = argv[len(argv)-1]
	const onlyStart = false
	return unit, slices.Equal(argv, RestartCommand(unit, onlyStart))
}

// JournalCommand returns the command that prints the end of a unit's journal, or of the log of a container or a site.
// A web server's log may say nothing about a failure, so the command leaves out its old entries, which would mislead.
func JournalCommand(unit string) []string {
	const minutes = "5"
	return journalScript.Command(unit, minutes)
}

// ErrorLogCommand is JournalCommand for a site, with the entries of any age.
func ErrorLogCommand(site string) []string { return journalScript.Command(site) }
