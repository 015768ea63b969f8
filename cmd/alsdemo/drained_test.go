//go:build full

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// newestWith waits for a message that contains a text, and returns the text of the last one. With -shots, it takes a picture.
func (f film) newestWith(text, picture string) string {
	f.t.Helper()
	last := "[...document.querySelectorAll('article')].filter((a) => a.innerText.includes(" + quote(text) + ")).pop()"
	f.until("Boolean(" + last + ")")
	f.until("(" + last + ".scrollIntoView(), true)")
	f.snap(picture)
	return f.read(last + ".innerText")
}

// snap takes a picture of the phone, if -shots asks for pictures.
func (f film) snap(name string) {
	f.t.Helper()
	if *shots == "" {
		return
	}
	f.until("document.getAnimations().every((a) => (a.cancel(), true))")
	png, err := chromedp.Run(f.ctx, chromedp.CaptureScreenshot())
	if err == nil {
		err = os.WriteFile(filepath.Join(*shots, name+".png"), png, 0o644)
	}
	if err != nil {
		f.t.Fatal(err)
	}
}

func TestADrainedHostStaysVisibleUntilItIsBack(t *testing.T) {
	sweep.Nightly(t)
	const drained = "web2 is still drained"
	f := shoot(t)
	f.control("Break web2")
	f.become(scene.Ann, inWeb)
	f.say("/als os patch @web")
	f.approveIn(inWeb, "on @web?")
	f.become(scene.Ann, inWeb)
	failure := f.newestWith("Undo on web2", "roll")
	f.say("/als acknowledge " + regexp.MustCompile(`run (\w{10})`).FindStringSubmatch(failure)[1])
	f.newestWith("is acknowledged", "acknowledged")
	f.say("/als status @web")
	status := f.newestWith("hosts needs you", "status unhealthy")
	if !strings.Contains(status, "nginx failed") || strings.Contains(status, "fails the check") {
		t.Errorf("status doesn't say once that nginx has failed:\n%s", status)
	}

	f.control("Repair web2")
	for _, screen := range [][2]string{{"hosts @web", "but is still"}, {"clusters", "Groups:"}, {"status @all", "needs attention"}, {"daily @web", "Daily report"}} {
		f.say("/als " + screen[0])
		if text := f.newestWith(screen[1], screen[0]); !regexp.MustCompile(`web2[\s:].*still drained`).MatchString(text) {
			t.Errorf("%s says:\n%s", screen[0], text)
		}
	}
	f.become(scene.Ann, inApp)
	f.press("Home")
	f.sees("Undrain web2 @web")
	f.until("document.querySelector('#home').innerText.includes(" + quote(drained) + ")")
	f.snap("home")
	f.press("Undrain web2 @web")
	f.until("document.querySelector('dialog[open]')?.innerText.includes('drained host')")
	f.snap("form")
	f.until("(document.querySelector('dialog[open]').close(), true)")

	f.become(scene.Ann, inWeb)
	f.say("/als undrain web2")
	f.newestWith("web2 is back in service", "undrained")
	f.become(scene.Ann, inApp)
	f.press("Home")
	f.until("(home => home.includes('@web') && !home.includes(" + quote(drained) + "))(document.querySelector('#home').innerText)")
}
