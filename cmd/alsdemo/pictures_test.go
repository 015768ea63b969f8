//go:build full

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"alsbot/sim/faraway"
	"alsbot/sim/loopback"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// patience is how long a picture may take. It is a safety limit.
const patience = 4 * time.Minute

// film is the demo in a browser.
type film struct {
	t   *testing.T
	ctx context.Context
}

// shoot starts the demo, opens it, and closes the panel that covers a phone's screen at first.
func shoot(t *testing.T) film {
	t.Helper()
	f := arrive(t)
	f.click("#demo-close")
	return f
}

// arrive starts the demo, and opens it when its first conversations have ended.
func arrive(t *testing.T) film {
	t.Helper()
	l, err := loopback.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := l.Addr().String()
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	options := scene.Options{Listen: address, Profile: node.ALS13, Extra: faraway.Schedules(extra)}
	opening, opened := context.WithCancel(ctx)
	go func() {
		defer opened()
		ended <- withDemo(ctx, options, false, func(*director) {
			opened()
			<-ctx.Done()
		})
	}()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	<-opening.Done()
	return browse(t, address)
}

// browse opens a workspace's page on a phone.
func browse(t *testing.T, address string) film {
	t.Helper()
	chromium, err := exec.LookPath("chromium")
	if err != nil {
		t.Fatal("chromium is not installed; scripts/setup installs it")
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(chromium), chromedp.NoSandbox, chromedp.DisableGPU, chromedp.WSURLReadTimeout(patience))
	browser, quit := chromedp.NewExecAllocator(context.Background(), options...)
	tab, closeTab := chromedp.NewContext(browser)
	if err := chromedp.Do(tab); err != nil { // starts the browser, which a deadline must not end
		t.Fatalf("starting %s: %v", chromium, err)
	}
	limit := patience
	if *shots != "" { // Some conversations are followed to their end only for their pictures.
		limit *= 3
	}
	limited, cancel := context.WithTimeout(tab, limit)
	t.Cleanup(func() {
		cancel()
		closeTab()
		quit()
	})
	f := film{t, limited}
	f.do(chromedp.EmulateViewport(390, 844)) // a phone's
	for until := time.Now().Add(patience); ; time.Sleep(100 * time.Millisecond) {
		if c, err := (&net.Dialer{}).DialContext(limited, "tcp", address); err == nil {
			_ = c.Close()
			break
		}
		if time.Now().After(until) {
			t.Fatal("the demo's page is not there")
		}
	}
	f.do(chromedp.Navigate("http://" + address))
	f.until("document.querySelector('#connection').textContent.includes('alsbot is connected')")
	return f
}

func (f film) do(steps ...chromedp.Action[chromedp.Void]) {
	f.t.Helper()
	if err := chromedp.Do(f.ctx, steps...); err != nil {
		text, _ := chromedp.Run(context.WithoutCancel(f.ctx), chromedp.Evaluate[string]("document.body.innerText"))
		f.t.Fatalf("%v; the page shows:\n%s", err, text)
	}
}

func quote(s string) string {
	raw, _ := json.Marshal(s)
	return string(raw)
}

// until waits for a JavaScript expression to become true.
func (f film) until(expression string) {
	f.t.Helper()
	f.do(chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
		_, err := chromedp.Poll[bool](expression, chromedp.WithPollingInterval(50*time.Millisecond), chromedp.WithPollingTimeout(patience))(ctx, target)
		return err
	}))
}

// sees waits until the page shows a text.
func (f film) sees(text string) {
	f.t.Helper()
	f.until("document.body.innerText.includes(" + quote(text) + ")")
}

// press presses the last button with a label.
func (f film) press(label string) {
	f.t.Helper()
	f.until("(() => { const b = [...document.querySelectorAll('button')].filter((b) => b.innerText.trim() === " + quote(label) + " && b.offsetParent).pop(); b?.click(); return Boolean(b); })()")
}

// click clicks on the first element that a selector finds.
func (f film) click(selector string) {
	f.t.Helper()
	f.until("(() => { const e = document.querySelector(" + quote(selector) + "); e?.click(); return Boolean(e); })()")
}

// become shows a channel, or the app, to a person.
func (f film) become(person, place string) {
	f.t.Helper()
	f.until("(() => { const b = document.querySelector('#who input[value=" + person + "]'); b?.click(); return Boolean(b); })()")
	f.until("document.body.dataset.me === " + quote(person))
	f.until("(() => { const b = document.querySelector(" + quote(place) + "); b?.click(); return Boolean(b); })()")
}

func (f film) say(text string) {
	f.t.Helper()
	f.until("(() => { const c = document.querySelector('#composer'); if (!c) return false; c.focus(); c.value = " + quote(text) + "; c.dispatchEvent(new Event('input', {bubbles: true})); return true; })()")
	f.until("(document.querySelector('#composer-form').requestSubmit(), true)")
}

// choose chooses a command in the open form.
func (f film) choose(operation string) {
	f.t.Helper()
	f.until("(() => { const s = document.querySelector('dialog select'); if (!s) return false; s.value = " + quote(operation) +
		"; s.dispatchEvent(new Event('change', {bubbles: true})); return true; })()")
}

// turn turns the phone, after which the channel has to show its end.
func (f film) turn(width, height int64) {
	f.t.Helper()
	f.do(chromedp.EmulateViewport(width, height))
	f.until(fmt.Sprintf("innerWidth === %d && (s => s.scrollHeight - s.scrollTop - s.clientHeight < 2)(document.querySelector('#scroll'))", width))
}

const (
	inProd    = `[data-channel="` + scene.Prod + `"]`
	inApprove = `[data-channel="` + scene.Approve + `"]`
	inWeb     = `[data-channel="` + scene.Web + `"]`
	inApp     = `#apps [data-channel]`
)

// A newcomer with a phone installs a patch through the form, takes backups, patches plain hosts and sees a restart fail.
// The pictures in docs show single messages of this conversation.
func TestTheConversationInPictures(t *testing.T) {
	sweep.Nightly(t)
	f := shoot(t)
	f.become(scene.Ann, inProd)
	f.sees("Installed: dea-memory-usage-reporting") // The opening conversation has ended.
	f.say("/als")
	f.sees("Command")
	f.choose("patch install")
	f.sees("stops, starts or restarts roles")
	f.press("Next")
	f.press("Request approval")
	request := f.approve("on @prod?")
	f.become(scene.Ann, inProd)
	done := f.message("Installed: vsphere-autoscaling-fix", "Do the same on…")
	f.turn(844, 390)
	f.turn(390, 844)
	f.say("/als patch install no-such-patch")
	f.sees("There is no patch")

	for _, cluster := range []string{"@staging", "@prod", "@prod-us"} {
		f.say("/als export cluster " + cluster)
	}
	f.become(scene.Ann, inWeb)
	f.say(`/als os patch @web --reason "monthly security updates"`)
	f.approveIn(inWeb, "on @web?")
	f.become(scene.Ann, inWeb)
	roll := f.message("@web", "run ")
	if *update { // A busy machine may skip this state of the message, so only the picture depends on it.
		roll = f.message("web1: done", "web2: ")
	}
	f.message("os patch", "@web", "succeeded")

	f.become(scene.Ann, inProd)
	f.control("dea goes FATAL")
	f.say(`/als restart dea @prod --reason "high memory use"`)
	f.approve("Restart dea")
	f.become(scene.Ann, inProd)
	failed := f.message("didn't come back", "Next:", "Output")
	f.become(scene.Bob, inApp)
	f.press("Home")
	f.until("document.querySelector('#home').innerText.includes('FATAL')")
	home := f.read("document.querySelector('#home').outerHTML")

	f.picture("request", request)
	f.picture("done", done)
	f.picture("request-and-result", request, done)
	f.picture("roll", roll)
	f.picture("failed", failed)
	f.picture("home", home)
}

// The README's picture of ALS shows the request for a patch, and the daily report after its installation.
func TestTheConversationInPicturesOfALS(t *testing.T) {
	sweep.Nightly(t)
	f := filmOf(t, scene.Options{}, func(*scene.Scene) error { return nil })
	f.become(scene.Ann, inProd)
	f.say("/als export cluster @prod")
	f.message("export cluster", "succeeded")
	f.say("/als patch install @prod")
	request := f.approve("on @prod?")
	f.become(scene.Ann, inProd)
	f.message("Installed", "succeeded")
	f.say("/als daily")
	f.picture("als", request, f.message("Daily report", "Backup: verified", "Patches:"))
}

// filmOf opens a site of its own, which it prepares before alsbot starts.
func filmOf(t *testing.T, options scene.Options, prepare func(*scene.Scene) error) film {
	t.Helper()
	d := &director{dir: t.TempDir()}
	p := phone{t: t}
	options.Dir = d.dir
	options.Pace, options.Patience = pace, patience
	var err error
	d.scene, err = scene.Start(options)
	p.must(err)
	t.Cleanup(func() { d.kill(); p.must(d.scene.Close()) })
	p.must(prepare(d.scene))
	p.must(d.start(t.Context()))
	return browse(t, strings.Trim(strings.TrimPrefix(d.scene.Workspace.URL(), "http://"), "/"))
}

// filmOfHosts opens a site where @web is the only cluster of plain hosts, and has some packages.
func filmOfHosts(t *testing.T, packages []node.Package) film {
	t.Helper()
	f := filmOf(t, scene.Options{Web: true}, func(s *scene.Scene) error {
		err := stock(s.Web, packages)
		for host := range s.Web.Addresses() {
			err = errors.Join(err, s.Web.FurnishConfigTests(host))
		}
		return err
	})
	f.become(scene.Ann, inWeb)
	return f
}

// The README's picture of hosts shows a failed update, and the result of its first button.
func TestTheConversationInPicturesOfAnUndo(t *testing.T) {
	sweep.Nightly(t)
	const bad = firstNginx + ".1"
	f := filmOfHosts(t, []node.Package{{Name: "nginx", Installed: firstNginx, Candidate: bad, Security: true, Bad: bad, Harm: "breaks=nginx"}})
	f.say("/als os patch @web")
	f.approve("on @web?")
	f.become(scene.Ann, inWeb)
	failed := f.message("didn't come back", "Undo on web1")
	f.until("[...document.querySelectorAll('button.primary')].some((b) => b.innerText === 'Undo on web1')")
	f.press("Undo on web1")
	f.approve("Undo the update")
	f.become(scene.Ann, inWeb)
	f.picture("undo", failed, f.message("nginx runs again", "succeeded"))
}

// The tutorial's picture of hosts shows the demo's packages.
func TestTheConversationInPicturesOfHosts(t *testing.T) {
	sweep.Nightly(t)
	f := filmOfHosts(t, hostPackages)
	f.say("/als os status CVE-2026-1234 @web")
	f.sees("the fix is waiting")
	f.say(`/als os patch @web --reason "CVE-2026-1234 is in the news"`)
	f.become(scene.Bob, inApprove)
	f.has(f.newestWith("Reject", "request of hosts"), "glibc", " · waited ", "CVE-2026-1235", "CVE-2026-3456")
	request := f.approve("on @web?")
	f.become(scene.Ann, inWeb)
	f.picture("hosts-request-and-result", request, f.message("Installed libc6, openssl and rsync", "succeeded"))
}

// approve has Bob approve the open request that contains a text. It returns the request as Bob saw it.
func (f film) approve(text string) string {
	f.t.Helper()
	return f.approveIn(inApprove, text)
}

// approveIn is approve for a request in another channel than #approvals.
func (f film) approveIn(channel, text string) string {
	f.t.Helper()
	f.become(scene.Bob, channel)
	request := f.message(text, "Reject", "Approve with a comment") // A long plan's request has no Approve button at first.
	f.press("Approve")
	f.sees("Not now")
	f.press("Approve")
	return request
}

// control presses a switch of the demo's panel, which a phone keeps closed.
func (f film) control(label string) {
	f.t.Helper()
	f.until("(() => { const b = [...document.querySelectorAll('#controls button')].find((b) => b.textContent.trim() === " + quote(label) +
		"); b?.click(); return Boolean(b); })()")
}
