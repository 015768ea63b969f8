package judge

import (
	"alsbot/als/state"
)

const (
	SubjectFile    = "file"
	SubjectImport  = "data import"
	SubjectParts   = "parts that failed"
	SubjectApps    = "applications not deployed again"
	SubjectNothing = "gaps in the report"
	SubjectWithout = "services without a role"
)

// SubjectRestored is what an import that has worked may have left out of a backup all the same.
const SubjectRestored = "data that wasn't restored"

const (
	SubjectOldPlace = "the old place"
	SubjectArrived  = "what has arrived"
)

// WantNone wants a list of what is wrong to be empty.
func WantNone(kind string, doubt bool) state.Want {
	return state.Want{Subject: state.Subject{Kind: kind}, Value: state.None, Doubt: doubt}
}
