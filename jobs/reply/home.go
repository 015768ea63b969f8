package reply

import (
	"time"

	"alsbot/internal/health/report"
	"alsbot/internal/runs"
)

// Role is the access that a person has to a cluster. Operators and approvers can also view. An approver is not an operator.
type Role string

// The roles.
const (
	Viewer   Role = "viewer"
	Operator Role = "operator"
	Approver Role = "approver"
)

// Home is the overview for one person. It comes from the store alone, so opening the page contacts no cluster.
type Home struct {
	Waiting   []Request      // open requests; first those that the person may decide
	Running   []runs.Run     // open changes that need no decision, including the queued ones
	Coming    []report.Event // upcoming events, as Engine.Coming returns them
	Clusters  []report.Cluster
	Schedules []NextRun
	Mine      []runs.Run        // the person's last runs
	Roles     map[string][]Role // the person's roles, by cluster
	Chosen    string            // the cluster whose details the person asked for, or ""
	Forbidden map[string]bool   // the commands of buttons that a freeze would refuse now
}

// FewClusters is how many clusters a screen shows with all their details. With more, it has one row for each.
const FewClusters = 3

// Request is a run that waits for approval.
type Request struct {
	Run      runs.Run
	Approval runs.Approval
	May      bool   // the person may approve or reject the run
	Frozen   string // a clause about the freeze in which the run would start, or ""
}

// NextRun is a schedule and when it runs next.
type NextRun struct {
	Name, Command string
	Cluster       string // "" for all clusters
	Next          time.Time
	Paused        bool
}
