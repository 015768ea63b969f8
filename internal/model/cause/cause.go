// Package cause defines the codes that are stored beside the text of a failure. Logic reads the code, so the text can be reworded.
package cause

// Code is the kind of a cause. Codes are stored, and never change.
type Code string

// These codes are for runs and refusals.
const (
	Wording     Code = "wording"     // The same command would be refused again, and nothing is wrong with the cluster.
	Unreachable Code = "unreachable" // A machine couldn't be reached, and the run changed nothing.
	Unprepared  Code = "unprepared"  // The run couldn't be prepared for another reason, and changed nothing.
	NoAnswer    Code = "no_answer"   // A node or Slack gave no usable answer in time.
	Hidden      Code = "hidden"      // The person may not see the cluster.
	LeftDown    Code = "left_down"   // The run was to bring a cluster back at the end of its night, and didn't start.
	NoReason    Code = "no_reason"   // The request lacks the reason that its approvers need.
)

// These codes are for steps.
const (
	Cancelled Code = "cancelled"
	Unhealthy Code = "unhealthy" // The node didn't pass its checks in time.
	TooFew    Code = "too_few"   // The node's turn would have left its role with fewer than half of the hosts.
	Suspect   Code = "suspect"   // An update of the run is suspect. The run gets this code too.
	NoLogin   Code = "no_login"  // The node answers, and doesn't let alsbot in.
	Held      Code = "held"      // The command ended, and the check after it stopped the run.
)

// Other is the code of a failure that no logic has to distinguish from other failures.
const Other Code = "other"

// Cause is the code of a failure, with a short text for a place that can't use the whole sentence.
type Cause struct {
	Code Code `json:"code,omitempty"`
	// Clause is the sentence without the cluster's name and the consequence, such as "Nothing started".
	// It is "" if the sentence contains neither.
	Clause string `json:"clause,omitempty"`
}

// ChangedNothing reports whether the cause proves that its run left the cluster as it was.
func (c Cause) ChangedNothing() bool { return c.Code == Unreachable || c.Code == Unprepared }
