package executor

import (
	"cmp"
	"strings"
)

// NoContact says, as a clause about host, why alsbot can't connect or log in to a node: "10.0.0.10 refuses connections".
// It returns "" for every other error, such as that of a command, or of a node that has no session free.
func (e *Error) NoContact(host string) string {
	// The call failed at this bastion, so host itself may be fine.
	if e.bastion != "" {
		host = "the bastion " + e.bastion
	}

	inSetup := e.Kind == Setup
	setupFailedOnConnect := inSetup && strings.Contains(e.Doing, "connecting to ")
	noSessionFree := e.Kind == Unreachable && e.Doing == openingSession && isSessionRefused(e.Err)

	switch {
	case noSessionFree:
		return ""
	// If the symptom is known, it is a short phrase such as "refuses connections".
	case e.Kind == Unreachable:
		return host + " " + cmp.Or(e.symptom, "can't be reached: "+e.Cause)
	case e.Kind == HostKey, e.Kind == Denied, setupFailedOnConnect:
		return "alsbot can't log in to " + host + ": " + e.Cause
	// A local problem, such as an unreadable key file, prevented the login.
	case inSetup && e.Doing != "running a command":
		return "alsbot can't log in to " + host + ": " + e.Doing + ": " + e.Cause
	}

	return ""
}
