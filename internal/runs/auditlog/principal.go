package auditlog

// Interface is the source from which a request comes.
type Interface string

// The sources.
const (
	FromSlack    Interface = "slack"
	FromSchedule Interface = "schedule"
	FromLocal    Interface = "local" // The request came from the command line, over the admin socket.
)

// Principal is the author of a request or a decision.
type Principal struct {
	Source Interface `json:"source"`
	ID     string    `json:"id"` // ID is a Slack user ID, a schedule's name or a local user name.
	// Handle is the person's name in Slack. It is only displayed, and never used to check rights.
	Handle string `json:"handle,omitempty"`
}

// System is the author of what alsbot does by itself.
var System = Principal{Source: "alsbot", ID: "alsbot"}

// Name returns the principal's name for answers and records.
func (p Principal) Name() string {
	switch p.Source {
	case FromSlack:
		if p.Handle != "" {
			return "@" + p.Handle
		}
		return "@" + p.ID
	case FromSchedule:
		return "schedule " + p.ID
	case FromLocal:
		return p.ID + " (command line)"
	default:
		return p.ID
	}
}
