//go:build full

package main

import (
	"testing"

	"github.com/chromedp/chromedp"

	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// A visitor with a phone hears of a full disk, and mutes it.
func TestAFullDiskFitsOnAPhone(t *testing.T) {
	sweep.Nightly(t)
	f := shoot(t)
	f.do(chromedp.EmulateViewport(390, 700))
	f.control("Fill or empty a disk")
	f.become(scene.Ann, inWeb)
	f.has(f.fitsOneScreen("the disk / on web1", "full disk, alert"), "99 % full", "Make room there", "Mute…")
	f.say("/als problems")
	f.has(f.fitsOneScreen("web1:disk:/", "full disk, problems"), "need")
	f.say("/als mute web1:disk --for 2d")
	f.newestWith("has muted web1:disk:/", "full disk, muted")
}
