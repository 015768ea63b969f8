package view

import (
	"slices"

	"github.com/slack-go/slack"
)

// maxFolded is how many blocks Slack takes in a container.
const maxFolded = 10

// folded draws blocks that people have to unfold. Where Slack knows no such blocks, they
// stand in their place.
func (c *card) folded(title string, draw func()) {
	outer := c.blocks
	c.blocks = nil
	draw()
	inner := c.blocks
	c.blocks = outer
	for part := range slices.Chunk(inner, maxFolded) {
		b := slack.NewContainerBlock(part...)
		b.Title, b.IsCollapsible, b.DefaultCollapsed = plainText(title, maxHeader), true, true
		c.add(b)
	}
}

// moveFoldedToEnd moves the folded blocks behind all others that are drawn so far.
func (c *card) moveFoldedToEnd() {
	var plain, folded []slack.Block
	for _, b := range c.blocks {
		if b.BlockType() == slack.MBTContainer {
			folded = append(folded, b)
		} else {
			plain = append(plain, b)
		}
	}
	c.blocks = slices.Concat(plain, folded)
}

// unfolded returns blocks with those of containers in their place.
func unfolded(blocks []slack.Block) (out []slack.Block, found bool) {
	for _, block := range blocks {
		if b, ok := block.(*slack.ContainerBlock); ok {
			out, found = append(out, b.ChildBlocks.BlockSet...), true
			continue
		}
		out = append(out, block)
	}
	return out, found
}
