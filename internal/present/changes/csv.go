package changes

import (
	"encoding/csv"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"time"
)

var csvHeads = []string{"Started (UTC)", "Ended (UTC)", "Started (local)", "Cluster", "Command", "Patches or packages", "Requester",
	"Approvers", "Reason", "Broken glass", "Result", "Details", "Cluster's name then", "Run", "Audit entry", "Hosts", "CVEs"}

const localForm = "2006-01-02 15:04 MST"

// WriteCSV writes the report for a spreadsheet: UTF-8 with a byte order mark, and CRLF. The sentences of the header come first, then
// an empty row, and then the table. Every row has the same number of cells.
func (r Report) WriteCSV(w io.Writer) error {
	if _, err := io.WriteString(w, "\uFEFF"); err != nil {
		return err
	}

	out := csv.NewWriter(w)
	out.UseCRLF = true
	lines := r.Header.Lines()
	if r.Header.Verified && r.Header.Entries > 0 {
		lines = append(lines, "Head of the audit log: "+r.Header.Head.String())
	}

	heads := csvHeads
	if r.Header.ByHost {
		heads = hostHeads
	}

	var top [][]string
	for _, line := range append(lines, "") {
		top = append(top, append([]string{textCell(line)}, make([]string, len(heads)-1)...))
	}

	if err := out.WriteAll(append(top, heads)); err != nil {
		return err
	}

	zone := r.Header.Location()
	write := func(row Row) error { return out.Write(row.csv(zone)) }
	if r.Header.ByHost {
		write = func(row Row) error {
			return row.eachHostRow(func(one HostRow) error { return out.Write(one.csv(zone)) })
		}
	}

	if err := r.Rows(write); err != nil {
		return err
	}

	out.Flush()
	return out.Error()
}

// csv returns the cells of a row. A run's ID such as 1234e56789 gets an apostrophe too, or it would become a number.
func (r Row) csv(zone *time.Location) []string {
	c := r.Cells()
	cells := []string{utc(r.Started), utc(r.Ended), r.Started.In(zone).Format(localForm)}
	for _, text := range []string{c.Cluster, c.Command, c.Software, c.Requester, c.Approvers, c.Reason, c.BrokenGlass, c.Result, r.Details,
		r.Former, r.Run} {
		cells = append(cells, textCell(text))
	}
	const whole = false
	hosts, cves := r.HostsAndCVEs(whole)
	return append(cells, strconv.FormatUint(r.Entry, 10), textCell(hosts), textCell(cves))
}

func utc(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.DateTime)
}

// formulaStarts has the characters with which a spreadsheet begins a formula, and their wide forms.
const formulaStarts = "=+-@＝＋－＠"

// ofValue matches one part of a number, a date or a time.
const ofValue = `([\d\s.,:/()%+\p{Sc}et-]|[ap]m|(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]{0,6})`

var (
	// valueForm matches what a spreadsheet would turn into a truth value, an error, or, around a digit, a number, a date or a time.
	valueForm = regexp.MustCompile(`(?i)^(true|false|#\S+|` + ofValue + `*\d` + ofValue + `*)$`)
	// afterSemicolon matches a formula for a spreadsheet that takes semicolons for the ends of cells, as many in Europe do.
	afterSemicolon = regexp.MustCompile(`;([\s"]*[-=+@＝＋－＠])`)
)

// maxCell is below Excel's limit of 32,767 characters, with room for the note about a cut. No character has fewer bytes than
// Excel counts for it.
const maxCell = 32_000

// textCell returns a cell that a spreadsheet keeps as text. An apostrophe is the mark of text there.
func textCell(text string) string {
	if strings.Contains(text, ";") {
		text = afterSemicolon.ReplaceAllString(text, ";'$1")
	}
	if len(text) > maxCell {
		text = fmt.Sprintf("%s… (cut: `alsbot changes --json` has all of it)", strings.ToValidUTF8(text[:maxCell], ""))
	}
	if strings.IndexAny(text, formulaStarts+"\t\r\n '") == 0 || valueForm.MatchString(text) {
		return "'" + text
	}
	return text
}
