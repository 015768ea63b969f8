package view

import (
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/slack-go/slack"

	"alsbot/internal/text/prose"
)

// These are Slack's limits for a table. A message has at most one table.
const (
	maxTableRows    = 100
	maxTableColumns = 20
	maxTableText    = 10_000
)

// wideCell is the number of characters above which a cell makes its column wrap.
const wideCell = 40

// emptyCell fills a cell without text, which Slack would refuse.
const emptyCell = "–"

// table appends rows as a table whose first row contains the column heads. If Slack wouldn't accept the table or the card has no space
// for it, table appends nothing and reports false.
func (c *card) table(rows [][]string) bool {
	if c.hasTable || !hasTableSize(rows) {
		return false
	}

	block := slack.NewTableBlock("")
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

			cellLength := utf8.RuneCountInString(text)
			length += cellLength
			if cellLength > wideCell {
				columns[j].IsWrapped = true
			}

			isHead := i == 0
			cells[j] = tableCell(text, isHead)
		}

		block.AddRow(cells...)
	}

	if length > min(maxTableText, c.remaining) {
		return false
	}

	c.remaining -= length
	c.hasTable = true
	c.add(block.WithColumnSettings(columns...))
	return true
}

// hasTableSize reports whether there is at least one row below the heads, and no more rows than Slack accepts in a table.
func hasTableSize(rows [][]string) bool { return len(rows) >= 2 && len(rows) <= maxTableRows }

// tableCell returns the cell for a cleaned text. The head of a column is bold, and a time is shown in the reader's zone.
func tableCell(text string, isHead bool) slack.TableCell {
	if isHead {
		return slack.NewTableRichTextCell(slack.NewRichTextSection(richText(text, &slack.RichTextSectionTextStyle{Bold: true})...))
	}
	if t, ok := parseTimeCell(text); ok {
		return slack.NewTableRichTextCell(slack.NewRichTextSection(date(t)...))
	}
	return slack.NewTableRawTextCell(text)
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

// report appends the text of a run's report, monospaced. rows are the cells of a table that the text also contains. That part of the text
// is replaced by a Slack table, if Slack accepts that table.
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

// parseTimeCell returns the time in a cell, if the cell contains nothing else. Slack shows such a time in the reader's zone.
func parseTimeCell(cell string) (time.Time, bool) {
	for _, layout := range []string{"2006-01-02 15:04 UTC", "Mon 2006-01-02 15:04 UTC"} {
		if t, err := time.Parse(layout, cell); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}

// lineOnPhone is how many characters a phone shows in a monospaced line.
const lineOnPhone = 45

// rowList appends a table as a list with one item for each row, if the table's lines would wrap on a phone. It reports whether it
// appended the list. The rows that don't fit are counted.
func (c *card) rowList(rows [][]string) bool {
	if !hasTableSize(rows) {
		return false
	}

	wraps := func(line string) bool { return utf8.RuneCountInString(line) > lineOnPhone }
	tableLines := strings.Split(prose.Table(rows), "\n")
	if !slices.ContainsFunc(tableLines, wraps) {
		return false
	}

	heads, dataRows := rows[0], rows[1:]
	var items []slack.RichTextElement
	for i, row := range dataRows {
		length := utf8.RuneCountInString(strings.Join(slices.Concat(row, heads), " · "))
		if i > 0 && c.remaining < length+omissionLength {
			items = append(items, slack.NewRichTextSection(c.text("… and "+prose.Count(len(dataRows)-i, "more row"))...))
			c.truncated = true
			break
		}
		items = append(items, slack.NewRichTextSection(c.rowItem(heads, row)...))
	}

	c.add(slack.NewRichTextBlock("", slack.NewRichTextList(slack.RTEListBullet, 0, items...)))
	return true
}

// rowItem returns a row of a table as one line: its first cell in bold, and then each other cell that isn't empty. The head of its
// column stands before a cell, unless the cell is clear without it.
func (c *card) rowItem(heads, row []string) span {
	line := c.bold(row[0])
	for column := 1; column < len(row); column++ {
		cell := row[column]
		if cell == "" || cell == emptyCell {
			continue
		}

		prefix := " · "
		if head := strings.ToLower(heads[column]); !slices.Contains(plainHeads, head) {
			prefix += head + " "
		}
		line = append(line, c.text(prefix)...)

		if t, ok := parseTimeCell(cell); ok {
			line = append(line, date(t)...)
		} else {
			line = append(line, c.styled(cell, nil)...)
		}
	}

	return line
}
