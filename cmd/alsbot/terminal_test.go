package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/ansi"

	"alsbot/internal/model"
)

func terminalOf(columns, lines int) screen {
	return screen{terminal: true, redraws: true, columns: columns, lines: lines}
}

func TestAdviceIsALineToPaste(t *testing.T) {
	t.Parallel()
	long := model.Typed("os patch libssl3t64 openssl --node web1,web2 @web")
	for _, tt := range []struct {
		advice model.Advice
		want   string
	}{
		{model.Advise("Repair web2. Then type %s.", model.Typed("retry abc")), "Repair web2. Then type:\n  alsbot retry abc"},
		{model.Advise("Type %s. That is all.", long), "Type:\n  alsbot " + string(long) + "\nThat is all."},
		{model.Advise("Type %s first.", model.Typed("status")), "Type `status` first.\n  alsbot status"},
		{model.Advise("On web1, run %s.", model.Typed("sudo dpkg --configure -a")), "On web1, run:\n  sudo dpkg --configure -a"},
		{model.Advise("Type %s.", model.Typed(`stop --reason "$(id); x"`)), "Type:\n  alsbot 'stop --reason \"$(id); x\"'"},
		{model.Advice{Text: "To see it, run `alsbot do \"run abc\"`"}, "To see it, run:\n  alsbot run abc"},
		{model.Advice{Text: "Did you mean `status @prod`?"}, "Did you mean:\n  alsbot status @prod"},
		{model.Advice{Text: "`restart` needs a role."}, "`restart` needs a role."},
		{model.Advice{Text: "Add `--all`."}, "Add `--all`."},
		{model.Advice{Text: "Usage: `os patch [--all] [--no-reboot] [--like RUN]`."}, "Usage: os patch [--all]\n[--no-reboot] [--like RUN]."},
	} {
		if got := strings.TrimRight(advisor{}.layOut(terminalOf(30, 24), tt.advice), "\n"); got != tt.want {
			t.Errorf("%q is shown as\n%s\nand not as\n%s", tt.advice.Text, got, tt.want)
		}
	}
}

func TestTextWrapsAtBlanksOnly(t *testing.T) {
	t.Parallel()
	const text = "vsphere-autoscaling-fix waits on 東京の主機 web1, see `alsbot runs --cluster prod`.\n  mv a-long-file another-long-file"
	const want = "vsphere-autoscaling-fix\nwaits on 東京の主機\nweb1, see\n`alsbot runs --cluster prod`.\n  mv a-long-file another-long-file"
	if got := terminalOf(20, 24).paragraphs(text); got != want {
		t.Errorf("got\n%s", got)
	}
	if got := (screen{}).paragraphs(text); got != text {
		t.Errorf("a pipe gets\n%s", got)
	}
}

func TestATableFitsATerminalAndStaysInAPipe(t *testing.T) {
	t.Parallel()
	rows := [][]string{{"BY", "COMMAND"}, {"太郎", "restart router on the first of all nodes"}}
	if got := terminalOf(32, 24).table(rows); got != "BY    COMMAND\n太郎  restart router on the\n      first of all nodes\n" {
		t.Errorf("a terminal gets\n%s", got)
	}
	if got := (screen{}).table(rows); got != "BY  COMMAND\n太郎  restart router on the first of all nodes\n" {
		t.Errorf("a pipe gets\n%s", got)
	}
}

// A line that the terminal wraps or scrolls away can't be redrawn, and would stay on the screen.
func TestALargeRollFitsEveryScreen(t *testing.T) {
	t.Parallel()
	board := boardState{label: "Running", since: askedAt, noun: "host"}
	for i := range 300 {
		host := row{mark: markIdle, name: fmt.Sprint("web", i), text: "untouched", kind: "untouched"}
		switch {
		case i < 120:
			host.mark, host.kind = markGood, "done"
		case i == 150:
			host.mark, host.text, host.kind = markBad, "stopped \x1b[2J\nat 東京の主機"+strings.Repeat(" again", 20), "stopped"
		case i < 160:
			host.mark, host.kind, host.began = markBusy, fmt.Sprint("step ", i%4), askedAt
		}
		board.hosts = append(board.hosts, host)
	}
	for _, s := range []screen{terminalOf(80, 24), terminalOf(200, 70), terminalOf(40, 5), terminalOf(9, 2)} {
		drawn := frame(s, board.lines(s, askedAt.Add(time.Minute)))
		lines := strings.Split(drawn, "\n")
		tooWide := slices.ContainsFunc(lines, func(l string) bool { return ansi.StringWidth(l) >= s.columns })
		returns := len(lines) == 1 || strings.HasSuffix(drawn, ansi.CursorUp(len(lines)-1))
		if len(lines) >= s.lines || tooWide || !returns || strings.Contains(drawn, "\x1b[2J") {
			t.Errorf("%d by %d gets %q", s.columns, s.lines, drawn)
		}
		if s.columns >= 40 && (!strings.Contains(drawn, "120 of 300 hosts done") || !strings.Contains(drawn, "✗ web150")) {
			t.Errorf("%d by %d lacks the count or the failed host: %q", s.columns, s.lines, drawn)
		}
	}
}

func TestTheEndOfAFailedStepLacksAptsProgress(t *testing.T) {
	t.Parallel()
	const reading = "(Reading database ... 5%\r(Reading database ... 9 files and directories currently installed.)\r\n"
	if got := lastLines("first\n5%\rDone\r\n"+reading+"\nE: broken\n", 2); got != "Done\nE: broken" {
		t.Errorf("got %q", got)
	}
}
