package machine

// ALS is the part of an item that only items about ALS roles have. The roles are the item's Subjects. The item's Command contains the
// operation and the names of its patches, and each run has its own item.
type ALS struct {
	// Node is kato's name for the node that has the roles, and Core is its name for the core.
	Node string `json:"node"`
	Core string `json:"core,omitempty"`
	// Away lists further roles with old code, which kato's status doesn't show at present.
	Away []string `json:"away,omitempty"`
	// Processes lists the processes that ran the old code, as NAME=PID. It is empty if they couldn't be read.
	Processes []string `json:"processes,omitempty"`
	// Unsure is true if it is unknown whether the run's patches reached the node.
	Unsure bool `json:"unsure,omitempty"`
}
