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

// screen describes what the terminal behind an output can show. A file or a pipe has the zero screen, and gets all text as it is.
type screen struct {
	terminal bool
	redraws  bool // redraws is true if the terminal can move its cursor and erase lines.
	colors   bool
	ascii    bool // ascii is true if the locale isn't UTF-8.
	// columns and lines are 0 if the size is unknown.
	columns, lines int
}

// screenOf finds out from the file and the environment what out can show.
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
	isUTF8 := strings.Contains(locale, "utf-8") || strings.Contains(locale, "utf8")
	return screen{
		terminal: true,
		redraws:  redraws,
		colors:   redraws && os.Getenv("NO_COLOR") == "",
		ascii:    !isUTF8,
		columns:  int(size.Col),
		lines:    int(size.Row),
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

// colorOf contains the words that stand out: states of runs and results of checks.
var colorOf = map[string]string{
	string(runs.Succeeded): green, string(runs.Unconfirmed): yellow, string(runs.Awaiting): yellow,
	string(runs.Failed): red, string(runs.Lost): red,
	"ok": green, "warn": yellow, "warning": yellow, "bad": red,
}

var (
	inTicks   = regexp.MustCompile("`([^`\n]+)`")
	checkLine = regexp.MustCompile(`^(ok|warn|bad) `)
	stateLine = regexp.MustCompile(`^(run \w+: )(\w+)$`)
)

// formatSentence formats one of alsbot's sentences for the screen. It colors the result of a check and the state of a run. If the
// terminal has bold letters, those replace the back-ticks around commands, which a shell would execute when they are pasted.
func (s screen) formatSentence(text string) string {
	text = s.plain(text)
	if !s.colors {
		return text
	}

	text = inTicks.ReplaceAllString(text, bold+"$1"+normal)
	if match := checkLine.FindStringSubmatch(text); match != nil {
		text = s.paint(match[1]) + strings.TrimPrefix(text, match[1])
	}
	if match := stateLine.FindStringSubmatch(text); match != nil {
		text = match[1] + s.paint(match[2])
	}

	return text
}

// paint returns a word in its color, if it has one in colorOf.
func (s screen) paint(word string) string { return s.styled(colorOf[word], word) }

// styled returns text in a style, such as bold, if the screen has colors.
func (s screen) styled(style, text string) string {
	if !s.colors || style == "" || text == "" {
		return text
	}
	return style + text + normal
}

// asASCII replaces the characters outside ASCII that alsbot's own texts use.
var asASCII = strings.NewReplacer("…", "...", "→", "->", "·", "-", "–", "-", "—", "-", "’", "'", "“", `"`, "”", `"`, "⚠️", "!", "⚠", "!",
	"✅", "ok", "⛔", "stop:", "❌", "x", "❓", "?", "✓", "+", "✗", "x", "•", "-")

// plain returns text without control sequences, and in characters that the terminal can show.
func (s screen) plain(text string) string {
	text = sanitize(text)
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
func show(out io.Writer, text string) { printLine(out, screenOf(out).paragraphs(text)) }

// showRaw prints a text in which back-ticks are ordinary characters, such as a node's output or a table. It doesn't wrap the text.
func showRaw(out io.Writer, text string) { printLine(out, screenOf(out).plain(text)) }

// printLine prints text with exactly one newline at its end. It prints nothing for an empty text.
func printLine(out io.Writer, text string) {
	text = strings.TrimRight(text, "\n")
	if text != "" {
		_, _ = fmt.Fprintln(out, text) // SIGPIPE ends the process if the pipe is closed.
	}
}

// formattingWriter formats alsbot's own lines for a terminal, without wrapping them. A pipe gets them unchanged.
type formattingWriter struct{ out io.Writer }

func (w formattingWriter) Write(p []byte) (int, error) {
	if !isTerminal(w.out) {
		return w.out.Write(p)
	}
	_, err := io.WriteString(w.out, screenOf(w.out).formatSentence(string(p)))
	return len(p), err
}

// sanitize makes a text safe for a terminal. It removes escape sequences, turns carriage returns into newlines, and shows invisible
// characters by their codes.
func sanitize(text string) string {
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(printed.StripANSI(text))
	return prose.Visible(text)
}
