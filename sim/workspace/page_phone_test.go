//go:build full

package workspace_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"alsbot/sim/workspace"
)

// back is Shift+Tab.
var back = chromedp.KeyEvent(kb.Tab, chromedp.KeyModifiers(chromedp.ModifierShift))

// reach moves the focus with a key until it is on the selected element.
func (p page) reach(selector string, key chromedp.Action[chromedp.Void]) {
	p.t.Helper()
	focused := fmt.Sprintf("document.activeElement.matches(%q)", selector)
	for range 60 {
		if there, err := chromedp.Run(p.ctx, chromedp.Evaluate[bool](focused)); err != nil {
			p.t.Fatal(err)
		} else if there {
			return
		}
		p.do(key)
	}
	p.t.Fatalf("the keyboard doesn't reach %s", selector)
}

// On a phone's width, without a pointer: choose who to be and a channel, type a
// command, and approve.
func TestPageOnAPhoneByKeyboard(t *testing.T) {
	w := start(t, func(o *workspace.Options) { o.Hints = []string{"/als patch status"} })
	presses := demoApp(t, w)
	p := open(t, w.URL()+"/#user="+ann+"&channel=C0ELSE")
	p.do(chromedp.EmulateViewport(390, 844), chromedp.Reload())
	p.shows("#title", "elsewhere")

	fits := func() {
		t.Helper()
		p.until("document.documentElement.scrollWidth <= 390 && [...document.querySelectorAll('.main *')].every((n) => !n.offsetParent || n.closest('.table-scroll, pre, .sr') || n.getBoundingClientRect().right <= 391)")
	}
	fits()
	p.reach("#menu", back)
	p.press(kb.Enter)
	p.until(`document.activeElement.matches('#who [value="` + ann + `"]')`)
	p.press(kb.Escape)
	p.until(`document.activeElement.id === "menu"`)
	p.press(kb.Enter)
	p.reach(`[data-channel="`+ops+`"]`, chromedp.KeyEvent(kb.Tab))
	if _, err := w.Say(within(t), ben, ops, "a message doesn't move the focus"); err != nil {
		t.Fatal(err)
	}
	p.shows(`[data-channel="`+ops+`"] .count`, "1")
	p.press(kb.Enter)
	p.until(`document.activeElement.id === "composer"`)
	p.press("/als patch install", kb.Enter)
	p.shows(".message", "Install 3 patches?")
	fits()
	p.reach(`#list [data-key="decide/approve"]`, back)
	p.press(kb.Enter)
	p.shows("#list .message", "Approved by @ann")
	if got := <-presses; got != ann+" approve" {
		t.Errorf("pressed %q", got)
	}
}

// The page brings a font with every emoji that alsbot's source has.
func TestPageHasEmoji(t *testing.T) {
	css, err := os.ReadFile("page/style.css")
	if err != nil {
		t.Fatal(err)
	}
	used := map[rune]string{}
	for _, folder := range []string{"app", "bot", "internal", "jobs"} {
		var files []string
		err := filepath.WalkDir("../../"+folder, func(name string, _ os.DirEntry, err error) error {
			if strings.HasSuffix(name, ".go") {
				files = append(files, name)
			}
			return err
		})
		if err != nil || len(files) == 0 {
			t.Fatalf("no source in %s, %v", folder, err)
		}
		for _, file := range files {
			isOfTests := strings.HasSuffix(file, "_test.go") || strings.HasSuffix(filepath.Dir(file), "test")
			if isOfTests {
				continue
			}
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for i, c := range string(text) {
				asEmoji := strings.HasPrefix(string(text[i:min(i+7, len(text))]), string(c)+"\ufe0f") // The selector makes any sign an emoji.
				isText := c == '✓' || c == '✗'                                                        // Unicode has no emoji for these two.
				if asEmoji || c >= 0x1f000 || c >= 0x2600 && c < 0x27c0 && !isText || c >= 0x23e9 && c <= 0x23fa || c == 0x231b || c == 0x25b6 {
					used[c] = file
				}
			}
		}
	}
	all := ""
	for c, file := range used {
		all += string(c)
		if !strings.Contains(string(css), fmt.Sprintf("U+%X", c)) {
			t.Errorf("%c (U+%X) of %s isn't in the page's font: see page/emoji-license.txt", c, c, file)
		}
	}
	p := open(t, start(t, nil).URL())
	p.until(fmt.Sprintf(`(document.fonts.load('15px "Workspace Emoji"', %q).then((fonts) => { window.loaded = fonts.length; }), window.loaded === 1)`, all))
}
