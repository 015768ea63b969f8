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

const localTimeLayout = "2006-01-02 15:04 MST"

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

	var topRows [][]string
	for _, line := range append(lines, "") {
		cells := make([]string, len(heads))
		cells[0] = textCell(line)
		topRows = append(topRows, cells)
	}
	topRows = append(topRows, heads)
	if err := out.WriteAll(topRows); err != nil {
		return err
	}

	zone := r.Header.Location()
	write := func(row Row) error { return out.Write(row.csv(zone)) }
	if r.Header.ByHost {
		write = func(row Row) error {
			return row.eachHostRow(func(hostRow HostRow) error { return out.Write(hostRow.csv(zone)) })
		}
	}

	if err := r.Rows(write); err != nil {
		return err
	}

	out.Flush()
	return out.Error()
}

// csv returns the cells of a row, in the order of csvHeads. The run's ID goes through textCell too, because a spreadsheet would turn
// an ID such as 1234e56789 into a number.
func (r Row) csv(zone *time.Location) []string {
	cells := []string{utc(r.Started), utc(r.Ended), r.Started.In(zone).Format(localTimeLayout)}

	c := r.Cells()
	texts := []string{
		c.Cluster, c.Command, c.Software, c.Requester, c.Approvers, c.Reason, c.BrokenGlass, c.Result, r.Details, r.Former, r.Run,
	}
	for _, text := range texts {
		cells = append(cells, textCell(text))
	}

	const shorten = false
	hosts, cves := r.HostsAndCVEs(shorten)
	return append(cells, strconv.FormatUint(r.Entry, 10), textCell(hosts), textCell(cves))
}

// utc formats a time in UTC for a cell. It returns "" for the zero time.
func utc(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.DateTime)
}

// formulaStarts contains the characters with which a spreadsheet begins a formula, and their wide forms.
const formulaStarts = "=+-@＝＋－＠"

// valuePart matches one part of a number, a date or a time.
const valuePart = `([\d\s.,:/()%+\p{Sc}et-]|[ap]m|(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]{0,6})`

var (
	// valueForm matches what a spreadsheet would turn into a boolean or an error, or, if it contains a digit, a number, a date or a time.
	valueForm = regexp.MustCompile(`(?i)^(true|false|#\S+|` + valuePart + `*\d` + valuePart + `*)$`)
	// afterSemicolon matches a formula for a spreadsheet that takes semicolons for the ends of cells, as many in Europe do.
	afterSemicolon = regexp.MustCompile(`;([\s"]*[-=+@＝＋－＠])`)
)

// maxCell is the most bytes in a cell. It is far enough below Excel's limit of 32,767 characters for the note about a cut. No character
// has fewer bytes than Excel counts for it.
const maxCell = 32_000

// textCell returns a cell that a spreadsheet keeps as text, and never takes for a formula or a value. Where needed, it inserts an
// apostrophe, which marks text there. It cuts a text that is too long.
func textCell(text string) string {
	if strings.Contains(text, ";") {
		text = afterSemicolon.ReplaceAllString(text, ";'$1")
	}
	if len(text) > maxCell {
		text = fmt.Sprintf("%s… (cut: `alsbot changes --json` has all of it)", strings.ToValidUTF8(text[:maxCell], ""))
	}

	hasUnsafeStart := strings.IndexAny(text, formulaStarts+"\t\r\n '") == 0
	if hasUnsafeStart || valueForm.MatchString(text) {
		return "'" + text
	}
	return text
}
