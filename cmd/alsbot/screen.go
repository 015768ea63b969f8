package main

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"unicode/utf8"

	"golang.org/x/sys/unix"

	"alsbot/internal/runs"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// screen is what the terminal behind an output can show. A file or a pipe has
// the zero screen, and gets all text as it is.
type screen struct {
	terminal bool
	redraws  bool // redraws is true if the terminal can move its cursor and erase lines.
	colours  bool
	ascii    bool // ascii is true if the locale isn't UTF-8.
	// columns and lines are 0 if the size is unknown.
	columns, lines int
}

func screenOf(out io.Writer) screen {
	if a, ok := out.(aboveProgress); ok {
		out = a.out
	}

	f, ok := out.(*os.File)
	if !ok {
		return screen{}
	}

	size, err := unix.IoctlGetWinsize(int(f.Fd()), unix.TIOCGWINSZ)
	if err != nil {
		return screen{}
	}

	locale := strings.ToLower(cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_CTYPE"), os.Getenv("LANG")))
	term := os.Getenv("TERM")
	redraws := term != "" && term != "dumb"
	return screen{
		terminal: true, columns: int(size.Col), lines: int(size.Row),
		redraws: redraws, colours: redraws && os.Getenv("NO_COLOR") == "",
		ascii: !strings.Contains(locale, "utf-8") && !strings.Contains(locale, "utf8"),
	}
}

func isTerminal(out io.Writer) bool { return screenOf(out).terminal }

// The sequences that change how a terminal shows text.
const (
	bold   = "\x1b[1m"
	faint  = "\x1b[2m"
	red    = "\x1b[31m"
	green  = "\x1b[32m"
	yellow = "\x1b[33m"
	normal = "\x1b[0m"
)

// colourOf has the words that stand out: states of runs and results of checks.
var colourOf = map[string]string{
	string(runs.Succeeded): green, string(runs.Unconfirmed): yellow, string(runs.Awaiting): yellow,
	string(runs.Failed): red, string(runs.Lost): red,
	"ok": green, "warn": yellow, "warning": yellow, "bad": red,
}

var (
	inTicks   = regexp.MustCompile("`([^`\n]+)`")
	checkLine = regexp.MustCompile(`^(ok|warn|bad) `)
	stateLine = regexp.MustCompile(`^(run \w+: )(\w+)$`)
)

// words formats one of alsbot's sentences for the screen. Back-ticks mark commands. If the terminal has bold letters, those replace
// the back-ticks, which a shell would execute when they are pasted.
func (s screen) words(text string) string {
	text = s.plain(text)
	if !s.colours {
		return text
	}

	text = inTicks.ReplaceAllString(text, bold+"$1"+normal)
	if m := checkLine.FindStringSubmatch(text); m != nil {
		text = s.paint(m[1]) + strings.TrimPrefix(text, m[1])
	}
	if m := stateLine.FindStringSubmatch(text); m != nil {
		text = m[1] + s.paint(m[2])
	}

	return text
}

func (s screen) paint(word string) string { return s.styled(colourOf[word], word) }

// styled returns text in a style, such as bold, if the screen has colours.
func (s screen) styled(style, text string) string {
	if !s.colours || style == "" || text == "" {
		return text
	}
	return style + text + normal
}

// asASCII has what alsbot's own texts use beside ASCII.
var asASCII = strings.NewReplacer("…", "...", "→", "->", "·", "-", "–", "-", "—", "-", "’", "'", "“", `"`, "”", `"`, "⚠️", "!", "⚠", "!",
	"✅", "ok", "⛔", "stop:", "❌", "x", "❓", "?", "✓", "+", "✗", "x", "•", "-")

// plain returns text without control sequences, and in characters that the terminal can show.
func (s screen) plain(text string) string {
	text = inert(text)
	if !s.ascii {
		return text
	}

	var b strings.Builder
	for _, r := range asASCII.Replace(text) {
		if r < utf8.RuneSelf {
			b.WriteRune(r)
		} else {
			fmt.Fprintf(&b, `\u{%x}`, r)
		}
	}

	return b.String()
}

// show prints a text of alsbot's own. On a terminal, it wraps the text at words.
func show(out io.Writer, text string) { line(out, screenOf(out).paragraphs(text)) }

// showRaw prints text in which back-ticks are only characters: what a node has
// printed, or a table.
func showRaw(out io.Writer, text string) { line(out, screenOf(out).plain(text)) }

func line(out io.Writer, text string) {
	text = strings.TrimRight(text, "\n")
	if text != "" {
		_, _ = fmt.Fprintln(out, text) // SIGPIPE ends the process if the pipe is closed
	}
}

// shown is an output for lines of alsbot's own, as show prints them.
type shown struct{ out io.Writer }

func (s shown) Write(p []byte) (int, error) {
	if !isTerminal(s.out) {
		return s.out.Write(p)
	}
	_, err := io.WriteString(s.out, screenOf(s.out).words(string(p)))
	return len(p), err
}

// inert removes escape sequences from text, and shows what is invisible by its
// code.
func inert(text string) string {
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(printed.StripANSI(text))
	return prose.Visible(text)
}
