package roll

import (
	"slices"

	"alsbot/internal/model/turn"
)

// Touched says what a roll has done to its nodes, for a run that ends without a verdict. The last command of such a run may have
// no result on record, so the node whose turn it was only may be drained.
func Touched(all []turn.Progress) (sentences []string) {
	all = slices.Clone(all)
	var doubtful []string
	for i, at := range all {
		if at.State == turn.Begun && at.Drained {
			doubtful = append(doubtful, at.Node)
			all[i].Drained = false
		}
	}

	if len(doubtful) > 0 {
		sentences = append(sentences, nodeList(doubtful)+" may still be drained")
	}

	const mayReboot = true
	return append(sentences, whatWasTouched(all, mayReboot)...)
}
