package changes

import (
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"
)

func TestCellsStayText(t *testing.T) {
	for _, text := range []string{"=1+1", "+49 30", "-rf", "@ann", "\t=1", "\r=1", " =1", "＝1", "'quoted'", "1234e56789", "007", "1-2",
		"2 Dec", "Sept-1", "12:30 pm", "TRUE", "#N/A", "50%", "(5)", "€5", "2026-12-26T10:00"} {
		if got := textCell(text); got != "'"+text {
			t.Errorf("%q has become %q", text, got)
		}
	}
	for _, text := range []string{"", "release day", "Jürgen", "3 nodes were down", "CVE-2026-1", "a=b", "one; two", "run 1234e56789",
		"market", "test", "me", "may"} {
		if got := textCell(text); got != text {
			t.Errorf("%q has become %q", text, got)
		}
	}
	if got := textCell("a;=1+1"); got != "a;'=1+1" {
		t.Errorf("where semicolons end cells, %q has a formula", got)
	}
}

func TestALongCellIsCutForExcel(t *testing.T) {
	for _, piece := range []string{"a", "😀", "aü"} {
		got := textCell("=" + strings.Repeat(piece, 40_000))
		if n := len(utf16.Encode([]rune(got))); n > 32_767 || !utf8.ValidString(got) || !strings.Contains(got, "(cut: ") {
			t.Errorf("a cell of %s has %d characters, and ends in %q", piece, n, got[len(got)-80:])
		}
	}
}

func TestTheCommandOfAnEarlierEntry(t *testing.T) {
	for text, want := range map[string][3]string{
		`patch install a @prod`:                   {"patch install a", "", "prod"},
		`restart dea --reason "ask @bob" @prod`:   {"restart dea", "ask @bob", "prod"},
		`restart dea --reason "ask @bob"`:         {"restart dea", "ask @bob", ""},
		`restart --reason 'the "fix"' @a`:         {"restart", `the "fix"`, "a"},
		`restart --reason "it's "'"'"x"'"'"" @a`:  {"restart", `it's "x"`, "a"},
		`restart --reason "no --reason given" @a`: {"restart", "no --reason given", "a"},
	} {
		if command, reason, cluster := splitCommand(text); [3]string{command, reason, cluster} != want {
			t.Errorf("%s: %q, %q, %q", text, command, reason, cluster)
		}
	}
}
