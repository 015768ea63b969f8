//go:build full

package main

import (
	"testing"

	"github.com/chromedp/chromedp"

	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// A visitor with a phone sees an update break nginx on one host, and gets the service back with the first button.
func TestABadUpdateIsUndone(t *testing.T) {
	sweep.Nightly(t)
	f := shoot(t)
	f.do(chromedp.EmulateViewport(390, 700))
	f.control("Publish a bad update")
	f.until("document.querySelector('#controls').textContent.includes(" + quote(firstNginx) + ")")
	f.become(scene.Ann, inWeb)
	f.say("/als os patch @web")
	f.become(scene.Bob, inWeb)
	f.newestWith("Checks services, containers, ports", "bad update, request")
	f.approveIn(inWeb, "@web")
	f.become(scene.Ann, inWeb)
	f.has(f.fitsOneScreen("Undo on web1", "bad update, failure"),
		"nginx didn't come back on web1", "nginx 1.28.3-2ubuntu1 → 1.28.3-2ubuntu1.1", "web2 and web3 are untouched")

	f.press("Undo on web1")
	f.become(scene.Bob, inWeb)
	f.message("Undo the update of nginx", "Reject", "Approve with a comment")
	f.has(f.fitsOneScreen("Undo the update of nginx", "bad update, undo"), "nginx 1.28.3-2ubuntu1.1 → 1.28.3-2ubuntu1", "CVE-2026-5150")
	f.approveIn(inWeb, "Undo the update of nginx")
	f.become(scene.Ann, inWeb)
	f.has(f.newestWith("web1 is back in service", "bad update, undone"), "back on web1")

	f.say("/als status @web")
	f.has(f.newestWith("Updates that are held back", "bad update, status"), "nginx")
}

// On @web-staging, nobody has to press anything.
func TestABadUpdateIsUndoneByItself(t *testing.T) {
	sweep.Nightly(t)
	f := shoot(t)
	f.do(chromedp.EmulateViewport(390, 700))
	f.control("Publish a bad update")
	f.until("document.querySelector('#controls').textContent.includes(" + quote(firstNginx) + ")")
	f.become(scene.Ann, inWeb)
	f.say("/als os patch")
	f.press("Patch @web-staging")
	f.has(f.fitsOneScreen("@ann The update", "bad update, outcome"), "broke nginx", "was undone", "runs again", "Held back: nginx 1.28")
}

func TestALostSiteFitsOnAPhone(t *testing.T) {
	sweep.Nightly(t)
	f := shoot(t)
	f.do(chromedp.EmulateViewport(390, 700))
	f.control("Publish a site error")
	f.until("document.querySelector('#controls').textContent.includes(" + quote(firstNginx) + ")")
	f.become(scene.Ann, inWeb)
	f.say("/als os patch @web")
	f.become(scene.Bob, inWeb)
	f.newestWith("asks 1 site", "site, request")
	f.approveIn(inWeb, "@web")
	f.become(scene.Ann, inWeb)
	f.has(f.fitsOneScreen("Undo on web1", "site, failure"), "shop.example.com answers 500 on web1", "PHP Fatal error")
}

// The visitor follows the hints about bad images. The first is undone without anybody, and the second needs the first button.
func TestBadImagesFitOnAPhone(t *testing.T) {
	sweep.Nightly(t)
	f := shoot(t)
	f.do(chromedp.EmulateViewport(390, 700))
	f.become(scene.Ann, inWeb)

	f.control("Publish a bad image")
	f.say("/als stacks update @web-staging")
	f.has(f.fitsOneScreen("and was undone", "bad image, undone"), "2.4.0 → 2.4.2", "held back")

	f.control("Publish a bad migration")
	f.say("/als stacks update @web-staging")
	f.has(f.fitsOneScreen("doesn't work either", "bad image, data"), "2.4.0 → 2.4.3", restoreButton)

	f.press(restoreButton)
	f.has(f.fitsOneScreen("Replaced ", "bad image, restored"), "wiki", "stage1")
}

const restoreButton = "Destructive: restore the backup"
