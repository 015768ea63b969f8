package roll

import (
	"slices"

	"alsbot/internal/kernel"
	"alsbot/internal/turn"
)

// Touched says what a roll has done to its nodes, for a run that ends without a verdict. The last command of such a run may have
// no result on record, so the node whose turn it was only may be drained.
func Touched(all []turn.Progress) (sentences []string) {
	all = slices.Clone(all)
	for i, at := range all {
		if at.State == turn.Begun && at.Drained {
			sentences = append(sentences, kernel.NodeName(at.Node)+" may still be drained")
			all[i].Drained = false
		}
	}
	return append(sentences, whatWasTouched(all)...)
}
