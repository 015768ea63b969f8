package baseline

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Unit is what systemd says about one of its units, or Docker about a container. The zero value is a unit that doesn't exist.
type Unit struct {
	Name string // Name has a suffix, such as ".service".
	// Boots is true if a boot would start the unit.
	Boots bool
	// Program is the name of the main process. It is read only for alsbot, and for the programs that can test their config.
	Program string

	properties map[string]string
	age        time.Duration // age is how long ago the unit became active.
	since      time.Time     // since is when the unit became active, or zero if that is unknown.
	exits      Exits
	config     configTest
	container  container
}

// unitName matches the names that alsbot accepts from a host. They become arguments of commands, and parts of messages.
var unitName = regexp.MustCompile(`^[A-Za-z0-9:_.@\\-]{1,250}\.[a-z]{4,9}$`)

const serviceSuffix = ".service"

// unknownAge is the age of a unit whose start is unknown.
const unknownAge = time.Duration(math.MaxInt64)

// Short returns the name of a unit as people say it, without ".service".
func Short(unit string) string { return strings.TrimSuffix(unit, serviceSuffix) }

// unitsIn returns the units that the given properties of u list. It leaves out names that aren't valid.
func (u Unit) unitsIn(properties ...string) (names []string) {
	for _, property := range properties {
		for name := range strings.FieldsSeq(u.properties[property]) {
			if unquoted, err := strconv.Unquote(name); err == nil { // systemd quotes a name that has a backslash.
				name = unquoted
			}
			if unitName.MatchString(name) {
				names = append(names, name)
			}
		}
	}

	return names
}

// is reports whether a property has one of the values. The script leaves out the values "no" and "0", so they are "" here.
func (u Unit) is(property string, values ...string) bool {
	return slices.Contains(values, u.properties[property])
}

// Names returns the unit's name and its aliases.
func (u Unit) Names() []string { return u.unitsIn("Id", "Names") }

// Exists reports whether the host has a file for the unit.
func (u Unit) Exists() bool { return !u.is("LoadState", "", "not-found") }

// IsActive reports whether systemd counts the unit as up.
func (u Unit) IsActive() bool { return u.is("ActiveState", "active", "reloading", "refreshing") }

// IsStopped reports whether the unit is down without having failed.
func (u Unit) IsStopped() bool { return u.is("ActiveState", "inactive") }

// IsDisabled reports whether the unit could be enabled, and isn't.
func (u Unit) IsDisabled() bool { return u.is("UnitFileState", "disabled") }

// IsJob reports whether a start of the unit does a piece of work, which a restart would repeat.
func (u Unit) IsJob() bool {
	endsByItself := u.is("Type", "oneshot") && !u.is("RemainAfterExit", "yes")
	return endsByItself || u.is("UnitFileState", "transient") || u.hasTimer()
}

// IsUnsafe reports whether a restart of the unit could cut the host off, or end sessions, containers or virtual machines.
func (u Unit) IsUnsafe() bool {
	return Unsafe.HasUnit(u.Name) || u.is("RefuseManualStop", "yes") || u.is("RefuseManualStart", "yes")
}

func (u Unit) isService() bool { return strings.HasSuffix(u.Name, serviceSuffix) }

func (u Unit) isContainer() bool { return IsContainer(u.Name) }

// hasRestarted reports whether systemd or Docker restarted the unit automatically.
func (u Unit) hasRestarted() bool { return !u.is("NRestarts", "") }

// runs reports whether the unit is a service or a container with a process. A service can be active without one.
func (u Unit) runs() bool {
	canHaveProcess := u.isService() || u.isContainer()
	return canHaveProcess && u.IsActive() && !u.is("SubState", "exited")
}

func (u Unit) hasFailed() bool { return u.is("ActiveState", "failed") }

// awaitsRestart reports whether the service ended, and systemd is going to start it again.
func (u Unit) awaitsRestart() bool { return strings.Contains(u.properties["SubState"], "auto-restart") }

// isStarting reports whether systemd is working on the unit, or waits for other units before it does.
func (u Unit) isStarting() bool {
	busy := u.is("ActiveState", "activating", "deactivating") || !u.is("Job", "")
	return busy && !u.awaitsRestart()
}

// hasTimer reports whether a timer starts the unit.
func (u Unit) hasTimer() bool {
	return slices.ContainsFunc(u.unitsIn("TriggeredBy"), func(name string) bool { return strings.HasSuffix(name, ".timer") })
}

// isOnDemand reports whether a socket, a path or the bus starts the unit when it is needed.
func (u Unit) isOnDemand() bool { return !u.is("TriggeredBy", "") || !u.is("BusName", "") }

// starters returns the units whose start also starts this one.
func (u Unit) starters() []string { return u.unitsIn("WantedBy", "UpheldBy", "RequiredBy", "BoundBy") }

// invocation returns a short ID that changes with each start of the unit.
func (u Unit) invocation() string {
	const maxLength = 8
	id := u.properties["InvocationID"]
	return id[:min(len(id), maxLength)]
}

func (u Unit) mainPID() int {
	pid, _ := strconv.Atoi(u.properties["MainPID"]) // A unit without a main process has 0.
	return pid
}

// file returns the path of the unit's file, in the same spelling whether or not /lib is a link to /usr/lib.
func (u Unit) file() string { return strings.TrimPrefix(u.properties["FragmentPath"], "/usr") }
