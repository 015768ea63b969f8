package runs

import "alsbot/internal/runs/auditlog"

// Principal is the author of a request or a decision. Runs name their people exactly as the audit log does.
type Principal = auditlog.Principal

// The sources from which a request can come.
const (
	FromSlack    = auditlog.FromSlack
	FromSchedule = auditlog.FromSchedule
	FromLocal    = auditlog.FromLocal
)

// System is the author of what alsbot does by itself.
var System = auditlog.System

// UnknownAccount is the ID of a command-line user whom the operating system can't identify. The config refuses to map it to a
// person.
const UnknownAccount = "(unknown account)"
