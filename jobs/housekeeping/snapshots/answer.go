package snapshots

// Answer is what the running bot tells the command line about a snapshot that at least one location has got.
type Answer struct {
	Taken
	Failure string `json:"failure,omitempty"` // Failure says why other locations lack the snapshot.
}
