package roll

import (
	"slices"

	"alsbot/internal/model/turn"
)

// Touched says what a roll did to its nodes, for a run that ends without a verdict. The last command of such a run may have no
// recorded result, so for a node whose turn had begun, the sentence says only that it may still be drained.
func Touched(progress []turn.Progress) (sentences []string) {
	progress = slices.Clone(progress)
	var maybeDrained []string
	for i, ofNode := range progress {
		if ofNode.State == turn.Begun && ofNode.Drained {
			maybeDrained = append(maybeDrained, ofNode.Node)
			progress[i].Drained = false
		}
	}

	if len(maybeDrained) > 0 {
		sentences = append(sentences, nodeList(maybeDrained)+" may still be drained")
	}

	const mayReboot = true
	return append(sentences, whatWasTouched(progress, mayReboot)...)
}
