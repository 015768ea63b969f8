//go:build full

package main

import (
	"testing"

	"github.com/chromedp/chromedp"

	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// A visitor with a phone gives production what staging runs, first by a command, and then by the weekly schedule's request.
func TestThePatchWeekInstallsWhatIsTested(t *testing.T) {
	sweep.Nightly(t)
	f := shoot(t)
	f.do(chromedp.EmulateViewport(390, 700))
	f.become(scene.Ann, inWeb)
	f.say("/als os patch tzdata --no-reboot @web-staging")
	f.newestWith("Installed tzdata", "patch week, staging")
	f.say("/als os patch --all --tested-on web-staging @web")
	f.become(scene.Bob, inWeb)
	f.has(f.fitsOneScreen("Install tzdata", "patch week, typed"), "untested: libc6, openssl, rsync (not yet on @web-staging)")
	f.approveIn(inWeb, "Install tzdata")
	f.become(scene.Ann, inWeb)
	f.newestWith("Installed tzdata on web1", "patch week, result")

	f.control("Skip to the patch night")
	f.become(scene.Bob, inWeb)
	f.has(f.fitsOneScreen("Install bash", "patch week, request"), "schedule weekly", "Running on @web-staging since")

	f.become(scene.Ann, inWeb)
	f.say("/als daily @web")
	f.has(f.fitsOneScreen("Daily report", "patch week, report"), "no schedule brings")
}
