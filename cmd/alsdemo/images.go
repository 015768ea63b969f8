package main

import (
	"context"
	"fmt"

	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

// This file has the controls that publish images for the stack wiki.

func (d *director) imageControls() []workspace.Control {
	publishes := func(img node.Image) func(context.Context) error {
		return func(context.Context) error { return d.publishWiki(img) }
	}

	return []workspace.Control{
		{Name: "bad-image", Label: "Publish a bad image", Help: "Gives the stack wiki an image that keeps crashing.",
			State: d.wikiState, Do: publishes(crashingWiki)},
		{Name: "migrating-image", Label: "Publish a bad migration", Do: publishes(spoilingWiki),
			Help: "Gives the stack wiki an image that changes its data and then crashes. The old image refuses that data."},
		{Name: "good-image", Label: "Publish a good image", Help: "Gives the stack wiki an image that works.", Do: publishes(goodWiki)},
	}
}

// These are the kinds of image that the page can publish.
var (
	goodWiki     = node.Image{Schema: scene.WikiSchema}
	crashingWiki = node.Image{Schema: scene.WikiSchema, Crashes: true}
	spoilingWiki = node.Image{Schema: scene.WikiSchema + 1, Crashes: true}
)

// publishWiki moves the wiki's tag to an image with the next version.
func (d *director) publishWiki(img node.Image) error {
	img.Tag, img.Version = scene.WikiImage, fmt.Sprint("2.4.", d.wikiImages.Add(1))
	return d.scene.PublishImage(img)
}

// wikiState says what the wiki runs on web1, without asking alsbot.
func (d *director) wikiState() string {
	services, err := d.scene.Web.Stack("web1", scene.Wiki)
	if err != nil {
		return err.Error()
	}
	return "web1: " + services
}
