//go:build full

package main

import (
	"errors"
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"

	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// The screens of every day fit a phone, for a small team and for a large one. web2 is down. The small team has stacks too.
func TestTheScreensOfEveryDayFitAPhone(t *testing.T) {
	sweep.Nightly(t)
	for _, hosts := range []int{3, 300} {
		t.Run(fmt.Sprint(hosts), func(t *testing.T) {
			var site *scene.Scene
			hasStacks := hosts == 3
			f := filmOf(t, scene.Options{Web: true, WebStaging: true, WebSize: hosts, Sources: true, Database: true, Stacks: hasStacks},
				func(s *scene.Scene) error {
					site = s
					d := &director{scene: s}
					return errors.Join(d.addData(t.Context()), d.publishWiki(goodWiki),
						s.Web.FurnishConfigTests("web1"), s.Web.FurnishConfigTests("web3"))
				})
			name := func(screen string) string { return fmt.Sprint("every day, ", hosts, " hosts, ", screen) }
			f.do(chromedp.EmulateViewport(390, 700))
			f.become(scene.Ann, inWeb)
			f.say("/als backup @web")
			f.message("backups verified", "took ")
			f.say("/als find index --node web1")
			f.fitsOneScreen("1 file matches", name("find"))
			lastChange := "can be undone"
			if hasStacks {
				f.updateTheWiki(name)
				lastChange = "ran stacks update"
			}
			f.say("/als os patch --node web1,web3")
			f.message("Expect ", "Approve with a comment")
			f.newestWith("Expect ", name("request"))
			f.until("[...document.querySelectorAll('button')].findLast((b) => b.innerText === 'Approve').getBoundingClientRect().bottom < innerHeight")
			if err := site.Web.Fault("down@web2", "yes"); err != nil {
				t.Fatal(err)
			}
			for _, screen := range []struct{ command, mark string }{
				{"status", "hosts needs you"},
				{"status --node web1", "Disks"},
				{"backups @web", "Last 14 nights"},
				{"os patch", "needs a cluster"},
				{"runs", "To see one"},
				{"undo", lastChange},
				{"help", "every day"},
			} {
				f.say("/als " + screen.command)
				f.fitsOneScreen(screen.mark, name(screen.command))
			}
			f.say("/als restore @web")
			f.sees("What is to come back?")
			f.snap(name("restore"))
			f.click("dialog[open] input[type=radio]")
			f.sees("3.jpg")
			f.snap(name("restore a file"))
			f.press("Not now")
			f.become(scene.Ann, inApp)
			f.press("Home")
			f.until("document.querySelector('#home').innerText.includes('web2')")
			f.until("([...document.querySelectorAll('#home *')].findLast((e) => e.innerText?.includes('@web:')).scrollIntoView(), true)")
			f.snap(name("home"))
		})
	}
}

// updateTheWiki checks the screens from a waiting image to its installation. name returns the name of a picture.
func (f film) updateTheWiki(name func(screen string) string) {
	f.t.Helper()
	f.say("/als stacks status @web")
	f.fitsOneScreen("New images wait", name("stacks status"))
	f.say("/als stacks update --node web1 @web")
	f.message("Update the images", "Approve with a comment")
	f.fitsOneScreen("Update the images", name("stacks request"))
	f.approveIn(inWeb, "Update the images")
	f.become(scene.Ann, inWeb)
	f.fitsOneScreen("Updated wiki", name("stacks result"))
}
