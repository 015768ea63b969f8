//go:build full

package main

import (
	"encoding/csv"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/browser"
	"github.com/chromedp/chromedp"

	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

const inStaging = `[data-channel="` + scene.Staging + `"]`

// A visitor follows the demo's hints: patch staging, promote that with the button, approve it, and download the auditor's CSV file.
func TestFromStagingToTheAuditorsFile(t *testing.T) {
	sweep.Nightly(t)
	f := shoot(t)
	f.become(scene.Ann, inProd)
	f.sees("Installed: dea-memory-usage-reporting") // The opening conversation has ended.
	f.become(scene.Ann, inStaging)
	f.say(`/als patch install @staging --reason "=1+1"`)
	f.press("Do the same on…")
	f.chooseCluster("prod")
	f.press("Next")
	f.press("Request approval")
	f.become(scene.Bob, inApprove)
	f.sees("@staging")
	f.press("Approve")
	f.sees("Not now")
	f.press("Approve")
	f.become(scene.Bob, inStaging)
	f.sees("Installed: vsphere-autoscaling-fix")
	f.say("/als changes")
	f.become(scene.Bob, inApp)
	f.press("Messages")
	f.sees("hash chain is verified")

	const first, second = "dea-memory-usage-reporting", "vsphere-autoscaling-fix"
	const ann, bob = "ann (" + scene.Ann + ")", "bob (" + scene.Bob + ")"
	heads := []string{"Cluster", "Patches or packages", "Requester", "Approvers", "Reason", "Broken glass", "Result"}
	want := [][]string{
		{"web-staging", "", ann, "none", "", "no", "succeeded"}, // The demo begins with backups of the hosts.
		{"web", "", ann, "none", "", "no", "succeeded"},
		{"prod", first, ann, bob, "release day", "no", "succeeded"},
		{"staging", first + ", " + second, ann, "none", "'=1+1", "no", "succeeded"},
		{"prod", second, ann, bob, "", "no", "succeeded"},
	}
	file := f.download()
	if got := columns(t, file, heads...); !slices.EqualFunc(got, want, slices.Equal) {
		t.Fatalf("the file has\n%q, not\n%q:\n%s", got, want, file)
	}
	runs := columns(t, file, "Run", "Command")
	if like := "--like " + strings.TrimPrefix(runs[3][0], "'"); !strings.Contains(runs[4][1], like) {
		t.Errorf("the command on @prod is %q, without %s", runs[4][1], like)
	}
}

// chooseCluster chooses a cluster or a group in the open form, and waits until alsbot has sent the form again.
func (f film) chooseCluster(name string) {
	f.t.Helper()
	const menu = `document.querySelector('dialog select[data-block=cluster]')`
	f.until("(() => { const s = " + menu + "; if (!s) return false; s.value = " + quote(name) +
		"; s.dataset.old = 1; s.dispatchEvent(new Event('change', {bubbles: true})); return true; })()")
	f.until("Boolean(" + menu + ") && !" + menu + ".dataset.old")
}

// download opens the file that the page shows, presses Download, and returns what the browser has saved.
func (f film) download() string {
	f.t.Helper()
	dir := f.t.TempDir()
	allow := browser.SetDownloadBehaviorParams{Behavior: browser.SetDownloadBehaviorBehaviorAllow, DownloadPath: dir}
	if _, err := chromedp.Call(f.ctx, browser.SetDownloadBehavior, allow); err != nil {
		f.t.Fatal(err)
	}
	f.click("button.file")
	f.click("dialog a[download]")
	for ; f.ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
		if saved, _ := filepath.Glob(filepath.Join(dir, "*.csv")); len(saved) > 0 {
			if raw, err := os.ReadFile(saved[0]); err == nil && len(raw) > 0 {
				return string(raw)
			}
		}
	}
	f.t.Fatal("the browser has saved no CSV file")
	return ""
}

// columns returns some columns of the table in a CSV file. The table begins at the row that has the first of the heads.
func columns(t *testing.T, file string, heads ...string) (table [][]string) {
	t.Helper()
	rows, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(file, "\uFEFF"))).ReadAll()
	top := slices.IndexFunc(rows, func(row []string) bool { return slices.Contains(row, heads[0]) })
	if err != nil || top < 0 {
		t.Fatalf("the file has no table (%v):\n%s", err, file)
	}
	for _, row := range rows[top+1:] {
		var cells []string
		for _, head := range heads {
			cells = append(cells, row[slices.Index(rows[top], head)])
		}
		table = append(table, cells)
	}
	return table
}
