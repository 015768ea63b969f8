// Package cause has the codes that stand beside the sentence about a failure. Logic reads the code, so the sentence can be reworded.
package cause

// Code is the kind of a cause. Codes are stored, and never change.
type Code string

// These codes are for runs and refusals.
const (
	Wording     Code = "wording"     // The same command would be refused again, and nothing is wrong with the cluster.
	Unreachable Code = "unreachable" // A machine couldn't be reached, and the run has changed nothing.
	Unprepared  Code = "unprepared"  // The run couldn't be prepared for another reason, and has changed nothing.
	NoAnswer    Code = "no_answer"   // A node or Slack has given no usable answer in time.
	Hidden      Code = "hidden"      // The person may not see the cluster.
	LeftDown    Code = "left_down"   // The run was to bring a cluster back at the end of its night, and hasn't started.
	NoReason    Code = "no_reason"   // The request lacks the reason that its approvers need.
)

// These codes are for steps.
const (
	Cancelled Code = "cancelled"
	Unhealthy Code = "unhealthy" // The node hasn't passed its checks in time.
	TooFew    Code = "too_few"   // The node's turn would have left its role with fewer than half of the hosts.
	Suspect   Code = "suspect"   // An update of the run is suspect. The run gets this code too.
	NoLogin   Code = "no_login"  // The node answers, and doesn't let alsbot in.
	Held      Code = "held"      // The command has ended, and the check after it has stopped the run.
)

// Other is a failure that no logic has to tell from others.
const Other Code = "other"

// Cause is a code, with the words for a place that can't use the whole sentence.
type Cause struct {
	Code Code `json:"code,omitempty"`
	// Clause has neither the cluster's name nor the consequence, such as "Nothing started". It is "" if the sentence has neither.
	Clause string `json:"clause,omitempty"`
}

// ChangedNothing reports whether the cause proves that its run has left the cluster as it was.
func (c Cause) ChangedNothing() bool { return c.Code == Unreachable || c.Code == Unprepared }
