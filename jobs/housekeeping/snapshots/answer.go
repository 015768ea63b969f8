package snapshots

// Answer is what the running bot returns to the command line about a snapshot that at least one location received.
type Answer struct {
	Taken
	Failure string `json:"failure,omitempty"` // Failure says why other locations lack the snapshot.
}
