package view

import (
	"math"
	"regexp"
	"strings"
	"time"

	"github.com/slack-go/slack"
)

// Times in messages. Slack shows each in the reader's time zone, in one format: "today at 14:05".

// date shows a time in the reader's time zone.
func date(t time.Time) span { return dateWithFallback(t, t.UTC().Format("2006-01-02 15:04 UTC")) }

// dateWithFallback is like date. fallback is shown where Slack can't show the reader's time.
func dateWithFallback(t time.Time, fallback string) span {
	return span{slack.NewRichTextSectionDateElement(t.Unix(), "{date_short_pretty} at {time}", nil, &fallback)}
}

// ago shows how long ago a time is. Slack works that out whenever it shows the text.
func ago(t time.Time) span {
	return span{slack.NewRichTextSectionDateElement(t.Unix(), "{ago}", nil, new(t.UTC().Format("2006-01-02 15:04 UTC")))}
}

// dateAfter shows t in the reader's time zone, where it follows the time before in the same sentence. If the two are at most an hour
// apart, it leaves out the day: "asked today at 14:05, started at 14:06".
func dateAfter(before, t time.Time) span {
	if t.Sub(before).Abs() > time.Hour {
		return date(t)
	}
	fallback := t.UTC().Format("at 15:04 UTC")
	return span{slack.NewRichTextSectionDateElement(t.Unix(), "at {time}", nil, &fallback)}
}

// writtenTime matches a time in UTC as alsbot's texts write it, with the preposition that "today at 14:05" doesn't need. Its group
// is the date and the time. It also matches a whole quotation, without the group, so that a time in a quotation isn't matched.
var writtenTime = regexp.MustCompile(`“[^”]*”?|` +
	`\b(?:(?:at|on) )?(?:(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun) )?(\d{4}-\d\d-\d\d \d\d:\d\d)(?::\d\d)? UTC\b`)

// withDates returns text with each time in UTC replaced by a date in the reader's time zone. The texts themselves use UTC,
// because they are stored, and also printed on the command line.
func withDates(text string, style *slack.RichTextSectionTextStyle) span {
	// Most texts contain no time, and this test is much faster than writtenTime.
	if !strings.Contains(text, " UTC") {
		return richText(text, style)
	}

	var elements span
	restStart := 0 // where the text begins that is not in elements yet
	for _, match := range writtenTime.FindAllStringSubmatchIndex(text, -1) {
		matchStart, matchEnd := match[0], match[1]
		timeStart, timeEnd := match[2], match[3]
		if timeStart < 0 { // The match is a quotation, which stays as it is.
			continue
		}

		t, err := time.Parse("2006-01-02 15:04", text[timeStart:timeEnd])
		if err != nil {
			continue
		}
		// Slack may refuse a message with a date outside this range.
		if t.Unix() <= 0 || t.Unix() > math.MaxInt32 {
			continue
		}

		elements = append(elements, richText(text[restStart:matchStart], style)...)
		elements = append(elements, dateWithFallback(t, text[matchStart:matchEnd])...)
		restStart = matchEnd
	}

	return append(elements, richText(text[restStart:], style)...)
}
