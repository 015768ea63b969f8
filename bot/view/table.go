package view

import (
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/slack-go/slack"

	"alsbot/internal/text/prose"
)

// Slack's limits of a table. A message has at most one.
const (
	maxTableRows    = 100
	maxTableColumns = 20
	maxTableText    = 10_000
)

// wideCell is the number of characters above which a cell makes its column wrap.
const wideCell = 40

// emptyCell fills a cell without text, which Slack would refuse.
const emptyCell = "–"

// table appends rows as a table whose first row has the column heads. If Slack wouldn't accept the table or the card has no room
// for it, table appends nothing and reports false.
func (c *card) table(rows [][]string) bool {
	if len(rows) < 2 || len(rows) > maxTableRows || c.hasTable {
		return false
	}

	b := slack.NewTableBlock("")
	length := 0
	columns := make([]slack.ColumnSetting, len(rows[0]))
	for j := range columns {
		columns[j].Align = slack.ColumnAlignmentLeft
	}

	for i, row := range rows {
		if len(row) > maxTableColumns {
			return false
		}

		cells := make([]slack.TableCell, len(rows[0]))
		for j := range cells {
			text := emptyCell
			if j < len(row) && row[j] != "" {
				text = defuseMentions(c.Cleaner.Line(row[j]))
			}

			n := utf8.RuneCountInString(text)
			length += n
			columns[j].IsWrapped = columns[j].IsWrapped || n > wideCell
			cells[j] = slack.NewTableRawTextCell(text)
			if at, ok := parseTimeCell(text); ok {
				cells[j] = slack.NewTableRichTextCell(slack.NewRichTextSection(date(at)...))
			}
			if i == 0 {
				cells[j] = slack.NewTableRichTextCell(slack.NewRichTextSection(richText(text, &slack.RichTextSectionTextStyle{Bold: true})...))
			}
		}

		b.AddRow(cells...)
	}

	if length > min(maxTableText, c.remaining) {
		return false
	}

	c.remaining -= length
	c.hasTable = true
	c.add(b.WithColumnSettings(columns...))
	return true
}

// tableText returns a table as text in columns.
func tableText(b *slack.TableBlock) string {
	rows := make([][]string, len(b.Rows))
	for i, row := range b.Rows {
		for _, cell := range row {
			text := ""
			switch cell := cell.(type) {
			case *slack.TableRawTextCell:
				text = cell.Text
			case *slack.TableRichTextCell:
				text = richTextToPlain(cell.Elements)
			}

			if text == emptyCell {
				text = ""
			}

			rows[i] = append(rows[i], text)
		}
	}

	return prose.Table(rows)
}

// report appends a run's report, with the rows in it as a table.
func (c *card) report(text string, rows [][]string) {
	before, rows, after := prose.CutTable(text, rows)
	c.pre(before, maxReport)
	if !c.table(rows) {
		after = prose.Table(rows) + after
	}
	c.pre(after, maxReport)
}

// plainHeads are the heads of columns whose values need no label in a list.
var plainHeads = []string{"at", "by", "command", "cron", "detail", "requested", "run", "state", "what"}

// parseTimeCell returns the time that a cell holds, if it holds nothing else. Slack shows it in
// the reader's zone.
func parseTimeCell(cell string) (at time.Time, ok bool) {
	for _, form := range []string{"2006-01-02 15:04 UTC", "Mon 2006-01-02 15:04 UTC"} {
		if at, err := time.Parse(form, cell); err == nil {
			return at, true
		}
	}
	return at, false
}

// lineOnPhone is how many characters a phone shows in a monospaced line.
const lineOnPhone = 45

// rowList appends a table as a list with one item for each row, if the table's lines would wrap on a phone. It reports whether it
// has appended the list.
func (c *card) rowList(rows [][]string) bool {
	wraps := func(line string) bool { return utf8.RuneCountInString(line) > lineOnPhone }
	wide := slices.ContainsFunc(strings.Split(prose.Table(rows), "\n"), wraps)
	if len(rows) < 2 || !wide || len(rows) > maxTableRows {
		return false
	}

	var items []slack.RichTextElement
	for n, row := range rows[1:] {
		need := utf8.RuneCountInString(strings.Join(slices.Concat(row, rows[0]), " · "))
		if n > 0 && c.remaining < need+omissionLength {
			items = append(items, slack.NewRichTextSection(c.text("… and "+prose.Count(len(rows)-1-n, "more row"))...))
			c.truncated = true
			break
		}

		line := c.bold(row[0])
		for i, cell := range row[1:] {
			if cell == "" || cell == emptyCell {
				continue
			}

			between := " · "
			if head := strings.ToLower(rows[0][i+1]); !slices.Contains(plainHeads, head) {
				between += head + " "
			}

			line = append(line, c.text(between)...)
			if at, ok := parseTimeCell(cell); ok {
				line = append(line, date(at)...)
				continue
			}

			line = append(line, c.styled(cell, nil)...)
		}

		items = append(items, slack.NewRichTextSection(line...))
	}

	c.add(slack.NewRichTextBlock("", slack.NewRichTextList(slack.RTEListBullet, 0, items...)))
	return true
}
