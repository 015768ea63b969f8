package view

import (
	"slices"

	"github.com/slack-go/slack"
)

// maxFolded is how many blocks Slack takes in a container.
const maxFolded = 10

// folded puts the blocks that draw adds into a collapsed container with a title. More than maxFolded blocks get several containers.
func (c *card) folded(title string, draw func()) {
	outer := c.blocks
	c.blocks = nil
	draw()
	inner := c.blocks
	c.blocks = outer

	for part := range slices.Chunk(inner, maxFolded) {
		container := slack.NewContainerBlock(part...)
		container.Title = plainText(title, maxHeader)
		container.IsCollapsible = true
		container.DefaultCollapsed = true
		c.add(container)
	}
}

// moveFoldedToEnd moves the collapsed containers behind all other blocks that the card has so far.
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

// unfolded replaces each collapsible section of a message, which Slack calls a container, with the blocks in it. It reports whether there
// was such a section.
func unfolded(blocks []slack.Block) (flat []slack.Block, hadContainer bool) {
	for _, block := range blocks {
		if container, ok := block.(*slack.ContainerBlock); ok {
			flat = append(flat, container.ChildBlocks.BlockSet...)
			hadContainer = true
			continue
		}
		flat = append(flat, block)
	}
	return flat, hadContainer
}
