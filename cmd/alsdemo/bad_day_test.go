//go:build full

package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// ownWords matches the words that only alsbot's developers know.
var ownWords = regexp.MustCompile(`(?i)\b(series|victim|unseen|open item|verdict|proof|places|contact|succeeded|ok)\b`)

// On a day with a broken host and a backup without a copy, each overview fits a phone, and says in plain words what is wrong.
func TestTheScreensOfABadDay(t *testing.T) {
	sweep.Nightly(t)
	f := shoot(t)
	f.do(chromedp.EmulateViewport(390, 700))
	f.become(scene.Ann, inWeb)
	f.control("Leave web3 without a copy")
	f.newestWith("backups take --skip web3", "bad day, copies")
	f.control("Publish a bad update")
	f.until("document.querySelector('#controls').textContent.includes(" + quote(firstNginx) + ")")
	f.say("/als os patch @web")
	f.become(scene.Bob, inWeb)
	f.approveIn(inWeb, "@web")
	f.become(scene.Ann, inWeb)
	f.newestWith("Undo on web1", "bad day, failure")

	for _, screen := range []struct {
		command, mark string
		has           []string
	}{
		{"status", "needs you", []string{"1 of 3 hosts", "nginx failed after the update", "still drained", "works", "Undo on web1"}},
		{"nodes", "(web)", []string{"nginx failed after the update", "Undo on web1"}},
		{"backups", "have no copy", []string{"2 of 8 backups", "/srv/shop on web3", "1 copy", "Copy backup"}},
		{"schedule list", "2 schedules", []string{"weekly", "if approved"}},
	} {
		f.say("/als " + screen.command + " @web")
		text := f.fitsOneScreen(screen.mark, "bad day, "+screen.command)
		f.has(text, screen.has...)
		if word := ownWords.FindString(text); word != "" {
			t.Errorf("%s says %q:\n%s", screen.command, word, text)
		}
	}

	f.say("/als")
	f.sees("Most used here")
	f.sees("Install security updates")
	f.snap("bad day, bare command")
}

func TestLostAndUnprotectedDataFitOnAPhone(t *testing.T) {
	sweep.Nightly(t)
	f := shoot(t)
	f.do(chromedp.EmulateViewport(390, 700))
	f.become(scene.Ann, inWeb)
	f.control("Delete a file")
	f.control("Add data without a backup")
	f.say("/als backups @web")
	f.has(f.fitsOneScreen("Some data has no backup", "data, backups"), "{postgresql: all", "{paths: [/var/www], skip_shares: true")
	f.say("/als daily @web")
	f.has(f.fitsOneScreen("no backup of wiki", "data, report"), "and 1 more")
	f.say("/als restore latest --file " + shopPage + " --node web1")
	f.has(f.newestWith("Unpacked", "data, file"), "To put it in place")

	f.say("/als restore latest --node web1 --missing")
	if text := f.fitsOneScreen("Put back 1 folder on web1", "data, request"); strings.Contains(text, "No restore of") {
		t.Errorf("the request warns of a database that is there:\n%s", text)
	}
	f.become(scene.Bob, inWeb)
	f.message("Put back", "Reject", "Approve")
	f.press("Approve")
	f.until(`(i => i && (i.value = 'web', i.dispatchEvent(new Event('input', {bubbles: true}))))(document.querySelector('dialog[open] input'))`)
	f.press("Approve")
	f.become(scene.Ann, inWeb)
	f.message("--missing", "succeeded")
	f.has(f.fitsOneScreen("--missing", "data, put back"), "Put back 1 folder on web1")
}
