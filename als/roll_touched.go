package als

import "alsbot/als/internal/roll"

// RollTouched says what a roll has done to its nodes, for a run that ends without a verdict. The sentences have no full stops.
func RollTouched(all []NodeProgress) []string { return roll.Touched(all) }
