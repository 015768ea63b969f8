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

	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/runs"
)

// screen is what the terminal behind an output can show. A file or a pipe has
// the zero screen, and gets all text as it is.
type screen struct {
	terminal bool
	colours  bool
	ascii    bool // ascii is true if the locale isn't UTF-8.
	columns  int  // columns is 0 if the width is unknown.
}

func screenOf(out io.Writer) screen {
	if a, ok := out.(above); ok {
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
	return screen{
		terminal: true, columns: int(size.Col),
		colours: os.Getenv("NO_COLOR") == "" && term != "" && term != "dumb",
		ascii:   !strings.Contains(locale, "utf-8") && !strings.Contains(locale, "utf8"),
	}
}

func isTerminal(out io.Writer) bool { return screenOf(out).terminal }

// The sequences that change how a terminal shows text.
const (
	bold   = "\x1b[1m"
	red    = "\x1b[31m"
	green  = "\x1b[32m"
	yellow = "\x1b[33m"
	normal = "\x1b[0m"
)

// colourOf has the words that stand out: states of runs and results of checks.
var colourOf = map[string]string{
	string(runs.Succeeded): green, string(runs.Unconfirmed): yellow, string(runs.Awaiting): yellow,
	string(runs.Failed): red, string(runs.Lost): red,
	"ok": green, "warn": yellow, "bad": red,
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

func (s screen) paint(word string) string {
	if colour := colourOf[word]; s.colours && colour != "" {
		return colour + word + normal
	}
	return word
}

// asASCII has what alsbot's own texts use beside ASCII.
var asASCII = strings.NewReplacer("…", "...", "→", "->", "·", "-", "–", "-", "—", "-", "’", "'", "“", `"`, "”", `"`, "⚠️", "!", "⚠", "!", "✅", "ok", "⛔", "stop:")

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

// show prints a text of alsbot's own.
func show(out io.Writer, text string) { line(out, screenOf(out).words(text)) }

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

// table prints rows in columns, two blanks apart. If the terminal is too narrow,
// a row goes on in indented lines, and breaks only between cells.
func table(out io.Writer, rows [][]string) error {
	const gap, indent = 2, "  "
	s := screenOf(out)
	var width []int
	for _, row := range rows {
		for i, cell := range row {
			row[i] = strings.ReplaceAll(s.plain(cell), "\n", " ")
			if i == len(width) {
				width = append(width, 0)
			}
			width[i] = max(width[i], utf8.RuneCountInString(row[i]))
		}
	}
	var b strings.Builder
	for _, row := range rows {
		var at, pad int // at is the cursor's column, and pad is the number of blanks before the next cell.
		for i, cell := range row {
			n := utf8.RuneCountInString(cell)
			if at > 0 && s.columns > 0 && at+pad+n > s.columns {
				b.WriteString("\n" + indent)
				at = len(indent)
				pad = 0
			}
			b.WriteString(strings.Repeat(" ", pad) + s.paint(cell))
			at += pad + n
			pad = width[i] - n + gap
		}
		b.WriteByte('\n')
	}
	_, err := io.WriteString(out, b.String())
	return err
}
