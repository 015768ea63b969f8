//go:build full

package main

import (
	"testing"

	"github.com/chromedp/chromedp"

	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// A visitor with a phone deletes the shop's orders, restores the database, and sees in the Demo panel that the orders are back.
func TestDeletedOrdersAreRestored(t *testing.T) {
	sweep.Nightly(t)
	f := shoot(t)
	f.do(chromedp.EmulateViewport(390, 700))
	panelSays := func(text string) {
		f.until("document.querySelector('#controls').textContent.includes(" + quote(text) + ")")
	}
	panelSays("128 orders")
	f.control("Delete the orders")
	panelSays("0 orders")

	f.become(scene.Ann, inWeb)
	f.say("/als restore latest --of shop @web")
	f.become(scene.Bob, inWeb)
	f.message("shop", "Reject", "Approve")
	f.has(f.fitsOneScreen("shop", "database, request"), "web1", "Replaces the whole live database")
	f.press("Approve")
	f.until(`(i => i && (i.value = 'web', i.dispatchEvent(new Event('input', {bubbles: true}))))(document.querySelector('dialog[open] input'))`)
	f.press("Approve")
	f.become(scene.Ann, inWeb)
	f.has(f.fitsOneScreen("--undo", "database, result"), "shop_before_alsbot_")
	panelSays("128 orders")
	f.click("#demo-toggle")
	f.press("Debian or Ubuntu")
	f.sees("128 orders")
	f.until("([...document.querySelectorAll('#controls button')].find((b) => b.innerText.includes('orders')).scrollIntoView(), true)")
	f.snap("database, panel")
}
