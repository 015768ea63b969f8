package apt

import (
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/printed"
)

// This file finds the processes that still run files which an update has replaced, and restarts their services.

var (
	askScript      = nodescript.Load("apt/ask.sh")
	forecastScript = nodescript.Load("apt/forecast.sh")
	restartScript  = nodescript.Load("apt/restart.sh")
)

// Class says what can be done about something that runs old code.
type Class string

// The classes of old code.
const (
	Restartable  Class = "restart"   // A service that alsbot restarts, or systemd itself.
	NeedsReboot  Class = "reboot"    // A service that is unsafe to restart.
	NeverRestart Class = "never"     // os.never_restart lists the service, or one that would restart with it.
	OfExcluded   Class = "excluded"  // os.exclude names the service's package.
	Own          Class = "own"       // alsbot runs in the service, or in one that would restart with it.
	Job          Class = "job"       // A restart would repeat a oneshot or transient unit, or a timer's job.
	OfUser       Class = "user"      // A service in the systemd of a user who lingers. Its name is USER/SERVICE.
	Unowned      Class = "process"   // A process outside any service.
	Unmanaged    Class = "unmanaged" // A process on a node without systemd.
)

var classes = []Class{Restartable, NeedsReboot, NeverRestart, OfExcluded, Own, Job, OfUser, Unowned, Unmanaged}

// Stale is a service or a process that runs old code. The name of a service has no ".service".
type Stale struct {
	Name  string
	Class Class
}

// OldCode is what a script found out about a node's processes.
type OldCode struct {
	// Inspected is false if the script didn't get that far.
	Inspected bool
	// Unknown says, as a clause, why Stale may be incomplete; "" if it is complete.
	Unknown string
	Stale   []Stale
	// Sessions and Containers count the processes of people and of containers that run old code. They cause no restart and no reboot.
	Sessions, Containers int
	// Futile contains the services that delete their own libraries, so that a restart didn't help. They cause no restart and no reboot.
	Futile []string
	// Restarted contains the services that the script restarted, and that run the new code now.
	Restarted []string
	// Down contains the services that failed after alsbot restarted them.
	Down []string
}

// ProblemRestart is the kind of problem of a restart after which services don't run. DownServices names them.
const ProblemRestart = "restart"

// DownServices returns the services that a problem of the kind ProblemRestart names.
func (b Blocker) DownServices() []string { return serviceNames(strings.Fields(b.Detail)) }

// DownUnits returns the units that a problem of the kind ProblemRestart names. It returns none for any other problem.
func (b Blocker) DownUnits() (units []string) {
	if b.Kind != ProblemRestart {
		return nil
	}

	// The detail comes from the node, so only well-formed names count.
	for unit := range strings.FieldsSeq(b.Detail) {
		if model.CheckForm("UNIT", model.KindUnit, unit) == nil {
			units = append(units, unit)
		}
	}
	return units
}

// serviceNames returns the names of units for people, sorted.
func serviceNames(units []string) (names []string) {
	for _, unit := range units {
		names = append(names, serviceName(unit))
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

func serviceName(unit string) string {
	return printed.Printable(strings.TrimSuffix(unit, ".service"), model.MaxUnit) // Offered commands need the whole name.
}

// take reads a line "CLASS NAME" of the scripts that look for processes which still run replaced files, such as "restart nginx.service".
// Any line that it doesn't know means that the list of such processes may be incomplete.
func (o *OldCode) take(line string) {
	class, name, _ := strings.Cut(line, " ")
	count, _ := strconv.Atoi(name) // Only two kinds of line have a number.
	switch {
	case class == "looked":
		o.Inspected = true
	case class == "sessions":
		o.Sessions += count
	case class == "containers":
		o.Containers += count
	case class == "restarted":
		o.Restarted = append(o.Restarted, serviceName(name))
	case class == "futile":
		o.Futile = append(o.Futile, serviceName(name))
	case class == "down":
		o.Down = append(o.Down, serviceName(name))
	case slices.Contains(classes, Class(class)):
		o.Stale = append(o.Stale, Stale{Name: serviceName(name), Class: Class(class)})
	case line == "unknown units":
		o.Unknown = "systemd doesn't answer"
	default:
		o.Unknown = "root can't read all processes in /proc"
	}
}

// Names returns the names of the services and processes that run old code, sorted. If classes are given, it returns only theirs.
func (o OldCode) Names(wanted ...Class) (names []string) {
	for _, s := range o.Stale {
		if len(wanted) == 0 || slices.Contains(wanted, s.Class) {
			names = append(names, s.Name)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// Limits says which old code on a node alsbot may act on, by a restart or a reboot.
type Limits struct {
	Never   []string // Never contains the patterns of units that alsbot only reports.
	Exclude []string // Exclude contains the patterns of os.exclude.
	Only    []string // If Only isn't empty, only the files of these packages count.
	// Afresh makes a restart forget the services that didn't come back from an earlier one.
	Afresh bool
}

// args returns the limits as the first three arguments of the scripts.
func (l Limits) args() []string {
	return []string{strings.Join(l.Never, " "), strings.Join(l.Exclude, " "), strings.Join(l.Only, " ")}
}

// WithNeverRestart adds to a command from ReadCommand or LikeCommand the patterns of the units that alsbot only reports, and never
// restarts.
func WithNeverRestart(read, never []string) []string {
	if len(never) == 0 {
		return read
	}
	return withOption(read, "--never-restart="+strings.Join(never, " "))
}

// RestartCommand returns the command that restarts the services with old code or old scripts, and reports what remains.
// A caller may append units to the command, which it then doesn't restart.
func RestartCommand(limits Limits) []string {
	afresh := ""
	if limits.Afresh {
		afresh = "afresh"
	}
	return restartScript.Command(append(limits.args(), afresh)...)
}

// ForecastCommand returns a command that changes nothing. The OldCode in its output is what would run old code after an update of the
// packages in limits.Only.
func ForecastCommand(limits Limits) []string { return forecastScript.Command(limits.args()...) }

// AsksForReboot reports whether the update of a package is known to need a reboot, whatever runs on the node.
func AsksForReboot(name string) bool {
	name, _, _ = strings.Cut(name, ":")
	isKernel := strings.HasPrefix(name, "linux-image-")
	isMicrocode := strings.HasSuffix(name, "-microcode")
	return isKernel || isMicrocode || name == "libc6" || name == "dbus"
}

// RebootNeedCommand returns a command that prints whether the node needs a reboot: reboot=yes, reboot=no or reboot=unknown.
// It prints reboot=known if the only reason is known: an earlier Output.RebootReason, against which a reboot didn't help.
func RebootNeedCommand(limits Limits, known ...string) []string {
	return askScript.Command(append(limits.args(), strings.Join(known, " "))...)
}

// RebootReasonOf returns why the result of RebootNeedCommand asks for a reboot: packages, a kernel, or old code in services.
func RebootReasonOf(res model.Result) []string {
	_, reason := rebootOf(model.KeyValues(res.Output)["for"])
	return reason
}

// HasNothingToRestart reports whether the result of RebootNeedCommand shows that RestartCommand, with the same limits, would do nothing.
func HasNothingToRestart(res model.Result) bool {
	return res.OK() && model.KeyValues(res.Output)["restarts"] == "no"
}
