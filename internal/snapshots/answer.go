package snapshots

import (
	"bytes"
	"encoding/json"
)

// Answer is what the running bot tells the command line about a snapshot that at least one location has got.
type Answer struct {
	Taken
	Failure string `json:"failure,omitempty"` // Failure says why other locations lack the snapshot.
}

// UnmarshalJSON also reads the answer of 1.4.0, which is the list of places.
func (a *Answer) UnmarshalJSON(raw []byte) error {
	if bytes.HasPrefix(raw, []byte("[")) {
		return json.Unmarshal(raw, &a.Places)
	}
	type plain Answer
	return json.Unmarshal(raw, (*plain)(a))
}
