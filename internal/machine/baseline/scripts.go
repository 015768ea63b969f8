package baseline

import (
	_ "embed"
	"slices"
	"strings"
)

var (
	//go:embed node/look.sh
	looking string
	//go:embed node/foresee.sh
	foreseeing string
	//go:embed node/start.sh
	starting string
	//go:embed node/restart.sh
	restarting string
	//go:embed node/glance.sh
	glancing string
	//go:embed node/containers.sh
	listingContainers string
	//go:embed node/firewall.sh
	countingRules string
	//go:embed node/owners.sh
	findingOwners string
	//go:embed node/last_words.sh
	quoting string

	lookScript    = needsSystemd + asRoot(listingContainers+looking+countingRules+"echo host:end\n")
	foreseeScript = needsSystemd + asRoot(listingContainers+looking+countingRules+findingOwners+foreseeing+"echo host:end\n")
	glanceScript  = withoutComments(listingContainers + glancing)
	startScript   = asRoot(starting)
	restartScript = asRoot(restarting)
	journalScript = asRoot(quoting)
)

// needsSystemd ends a look before sudo is asked.
const needsSystemd = "[ -d /run/systemd/system ] || { echo host:no-systemd; echo host:end; exit; }\n"

// asRoot returns a script that runs another one as root, without its comments. The inner script travels on the input, because sudo
// writes its arguments into the log.
func asRoot(script string) string {
	return `set -- sh -s -- "$@"
while read -r key _ uid _; do [ "$key" != Uid: ] || break; done </proc/self/status
[ "$uid" = 0 ] || set -- sudo -n "$@"
exec "$@" <<'SCRIPT'
export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"
{
` + withoutComments(script) + `} </dev/null
SCRIPT`
}

func withoutComments(script string) string {
	var body strings.Builder
	for line := range strings.Lines(script) {
		if code := strings.TrimLeft(line, " "); code != "\n" && !strings.HasPrefix(code, "#") {
			body.WriteString(code)
		}
	}
	return body.String()
}

func command(script, name string, args ...string) []string {
	return append([]string{"sh", "-c", script, name}, args...)
}

// LookCommand returns the command whose output Read takes. A subject is a unit to read even if systemd hasn't loaded it, or a
// unit's file whose package is wanted. Docker is asked only if a subject is a container.
func LookCommand(subjects ...string) []string {
	return command(lookScript, "alsbot-services", arguments(subjects, slices.ContainsFunc(subjects, IsContainer))...)
}

// OnlyActive makes LookCommand or ForeseeCommand several times quicker. The look then lacks the inactive units that are no subjects,
// so it shows what runs and which configs fail, but may be wrong about what a boot would start.
func OnlyActive(command []string) []string { return append(command, "active") }

// arguments returns the arguments of look.sh.
func arguments(subjects []string, asksDocker bool) []string {
	args := slices.DeleteFunc(slices.Clone(subjects), IsContainer)
	if asksDocker {
		return append(args, "containers")
	}
	return args
}

// ForeseeCommand is LookCommand with what Take and Look.Hazards need besides. It runs the tests of the services' configs.
func ForeseeCommand(subjects ...string) []string {
	return command(foreseeScript, "alsbot-foresee", arguments(subjects, true)...)
}

// GlanceCommand returns a command that is cheap enough for every few minutes. Its output serves only Look.Services and Look.FullDisks.
func GlanceCommand() []string { return command(glanceScript, "alsbot-glance") }

// StartCommand returns the command that orders the start of some units.
func StartCommand(units ...string) []string { return command(startScript, "alsbot-start", units...) }

// RestartCommand returns the command that restarts a unit, and waits for that. With onlyStart, it leaves a running unit alone.
func RestartCommand(unit string, onlyStart bool) []string {
	if onlyStart {
		return command(restartScript, "alsbot-service", "start", unit)
	}
	return command(restartScript, "alsbot-service", "restart", unit)
}

// JournalCommand returns the command that prints the end of a unit's journal, or of a container's log.
func JournalCommand(unit string) []string { return command(journalScript, "alsbot-last-words", unit) }
