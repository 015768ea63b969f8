//go:build full

package main

import (
	"strings"
	"testing"

	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

func TestABadUpdateReachesOneHost(t *testing.T) {
	sweep.Slow(t)
	f := shoot(t)
	f.control("The update breaks nginx")
	f.become(scene.Ann, inWeb)
	f.say("/als os patch")
	f.become(scene.Bob, inApprove)
	f.newestWith("Checks services, ports", "bad update, request")
	f.approve("@web")
	f.become(scene.Ann, inWeb)
	failure := f.newestWith("To go on from there", "bad update, failure")
	if !strings.Contains(failure, "nginx didn't come back on web1") || !strings.Contains(failure, "web2 and web3 are untouched") {
		t.Errorf("the failure says:\n%s", failure)
	}

	f.control("The update breaks nginx")
	f.press("restart nginx.service --node web1 @web")
	f.become(scene.Bob, inApprove)
	f.newestWith("It is down on web1", "bad update, restart")
	f.approve("@web")
	f.become(scene.Ann, inWeb)
	f.newestWith("web1 is back in service", "bad update, repaired")
}
