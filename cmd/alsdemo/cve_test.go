//go:build full

package main

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// has checks that a screen contains some texts.
func (f film) has(screen string, texts ...string) {
	f.t.Helper()
	f.t.Log("\n" + screen)
	for _, text := range texts {
		if !strings.Contains(screen, text) {
			f.t.Errorf("%q is missing in:\n%s", text, screen)
		}
	}
}

// fitsOneScreen returns the newest message that contains a text, and checks that a phone shows it without scrolling.
func (f film) fitsOneScreen(text, picture string) string {
	f.t.Helper()
	screen := f.newestWith(text, picture)
	height := f.read("String([...document.querySelectorAll('article')].findLast((a) => a.innerText.includes(" + quote(text) +
		")).offsetHeight)")
	f.t.Logf("%s: %s px", picture, height)
	if px, _ := strconv.Atoi(height); px == 0 || px > 700 {
		f.t.Errorf("%s takes %s px", picture, height)
	}
	return screen
}

// A visitor with a phone finds a team at work in #prod. The panel has a few steps of one path, and that path's controls.
func TestTheDemoOpensOnATeamAtWork(t *testing.T) {
	sweep.Slow(t)
	const hosts, als = "Debian or Ubuntu", "ALS or Stackato"
	f := arrive(t)
	expect := func(name string, want ...string) {
		t.Helper()
		f.sees(want[0])
		f.snap(name)
		f.until("(s => s.scrollWidth <= s.clientWidth)(document.querySelector('#demo .scroll'))")
		f.until("document.querySelector('#controls-section').getBoundingClientRect().top < innerHeight - 100")
		panel := f.read("document.querySelector('#demo').innerText")
		for _, text := range []string{"/als patch status", "Restore the backup", "kato lies", "/als os patch", "Break web2"} {
			if has := strings.Contains(panel, text); has != slices.Contains(want, text) {
				t.Errorf("%s: the presence of %q is %v in:\n%s", name, text, has, panel)
			}
		}
	}
	f.until("document.querySelector('#title').textContent === '# prod'")
	expect("path of ALS", "/als patch status", "kato lies")
	f.has(f.read("document.querySelector('#scroll').textContent"),
		"schedule nightly-backup", " is good", "schedule patch-check", "can be installed", "Daily report", "Backup: verified")
	f.press("Next steps")
	expect("next steps", "Restore the backup", "kato lies")
	f.press(hosts)
	f.until("document.querySelector('#title').textContent === '# web'")
	expect("path of hosts", "/als os patch", "Break web2")
	f.press(als)
	f.do(chromedp.Reload())
	f.until("document.querySelector('#paths [aria-pressed=true]')?.textContent === " + quote(als))
	f.until("document.querySelector('#demo').hidden")
}

// A visitor follows the path of hosts: ask about a CVE, patch staging, promote that, ask again, and find the hosts in the CSV file.
func TestFromACVEToTheAuditorsFile(t *testing.T) {
	sweep.Nightly(t)
	f := arrive(t)
	f.press("Debian or Ubuntu")
	f.become(scene.Ann, inProd)
	f.sees("Installed: dea-memory-usage-reporting") // The opening conversation has ended.
	f.become(scene.Ann, inWeb)
	f.click("#hints li:nth-child(2) .hint-line")
	f.until("(document.querySelector('#composer-form').requestSubmit(), true)")
	f.message("os status CVE", "took ") // The answer grows until all clusters have answered.
	f.has(f.newestWith("is waiting on web1", "cve before"), "CVE-2026-1234", "waiting on web1, web2 and web3", "waiting on stage1")
	f.say("/als os status @web")
	f.has(f.fitsOneScreen("3 security updates", "os status"), "glibc", "rsync", "16 days")
	f.say("/als os status @all")
	f.message("os status @all", "took ")
	f.has(f.fitsOneScreen("os status @all", "os status of a group"), "@web-staging", "@prod-us", "glibc")
	f.say("/als daily @web")
	f.has(f.newestWith("a fix has waited 16 days", "daily"), "daily @web", "Updates: openssl")

	f.become(scene.Ann, inWeb)
	f.say("/als os patch @web-staging")
	f.has(f.newestWith("Install on @web now", "staging result"), "stage1")
	f.press("Install on @web now")
	f.become(scene.Bob, inWeb)
	f.has(f.newestWith("Reject", "promotion request"), "--tested-on web-staging", "Running on @web-staging since", "CVE-2026-1234")
	f.approveIn(inWeb, "on @web?")
	f.become(scene.Bob, inWeb)
	if result := f.newestWith("Rebooted web1, web2 and web3", "result"); strings.Contains(result, "Do the same on…") {
		t.Errorf("production leads back to staging:\n%s", result)
	}

	f.say("/als os status CVE-2026-1234 @all")
	f.message("@all", "took ")
	after := f.newestWith("runs on web1", "cve after")
	f.has(after, "runs on web1, web2 and web3", "runs on stage1")
	if strings.Contains(after, "is waiting") {
		t.Errorf("the fix still waits somewhere:\n%s", after)
	}

	f.say("/als changes --hosts")
	f.become(scene.Bob, inApp)
	f.press("Messages")
	f.newestWith("hash chain is verified", "changes")
	file := f.download()
	t.Log(file)
	var got []string
	for _, row := range columns(t, file, "Host", "Package", "New version", "CVEs") {
		if strings.Contains(row[3], "CVE-2026-1234") {
			got = append(got, strings.Join(row[:3], " "))
		}
	}
	const fix = " openssl 3.5.5-1ubuntu3.2"
	if want := []string{"stage1" + fix, "web1" + fix, "web2" + fix, "web3" + fix}; !slices.Equal(got, want) {
		t.Errorf("the file has %q, not %q:\n%s", got, want, file)
	}
}
