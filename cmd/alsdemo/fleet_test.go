//go:build full

package main

import (
	"strings"
	"testing"

	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// The roll itself takes minutes of processor time on simulated shells, so it is followed to its end only for -shots.
// Package crowds tests such rolls.
func TestFortyHostsWithADeadOneFitAPhone(t *testing.T) {
	sweep.Nightly(t)
	f := shoot(t)
	f.control("Add 40 hosts")
	f.until("document.body.textContent.includes('@fleet is there')")
	f.become(scene.Ann, inWeb)
	f.say("/als status @fleet")
	if text := f.newestWith("1 of 40 hosts needs you", "fleet status"); !strings.Contains(text, scene.DeadHost) {
		t.Errorf("status says:\n%s", text)
	}
	f.say("/als os status @fleet")
	f.newestWith("The file has each host", "fleet os status")
	f.say("/als os patch @fleet")
	f.become(scene.Bob, inWeb)
	f.newestWith("the first alone", "fleet request")
	if *shots == "" {
		return
	}
	f.approveIn(inWeb, "@fleet")
	f.become(scene.Ann, inWeb)
	f.newestWith("✅ app01: done", "fleet roll")
	f.newestWith("hosts: done", "fleet roll later")
	f.newestWith("To catch up", "fleet result")
	f.say("/als daily @fleet")
	f.newestWith("daily @fleet", "fleet daily")
	f.become(scene.Ann, inApp)
	f.press("Home")
	f.until("document.querySelector('#home').innerText.includes('@fleet')")
	f.snap("fleet home")
}
