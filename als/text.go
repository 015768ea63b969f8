package als

import (
	"fmt"
	"math"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"alsbot/als/kato"
)

// TableText lays out rows as Verdict.Report has them.
func TableText(rows [][]string) string { return table(rows) }

// Count writes a number with its noun: "2 patches".
func Count(n int, noun string) string { return count(n, noun) }

// Size writes a number of bytes: 64 MiB.
func Size(n int64) string { return size(n) }

// Age says how long before now a time was.
func Age(now, t time.Time) string { return age(now, t) }

// table lays out rows in columns, with two blanks between them.
func table(rows [][]string) string {
	var width []int
	for _, row := range rows {
		for i, cell := range row {
			if i == len(width) {
				width = append(width, 0)
			}
			width[i] = max(width[i], len([]rune(cell)))
		}
	}
	var b strings.Builder
	for _, row := range rows {
		line := ""
		for i, cell := range row {
			line += cell + strings.Repeat(" ", width[i]-len([]rune(cell))+2)
		}
		b.WriteString(strings.TrimRight(line, " ") + "\n")
	}
	return b.String()
}

// count writes a number with its noun: "1 patch", "2 patches".
func count(n int, noun string) string {
	switch {
	case n == 1:
		return "1 " + noun
	case strings.HasSuffix(noun, "ch"):
		noun += "es"
	case strings.HasSuffix(noun, "process"):
		noun += "es"
	default:
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}

// listMost is how many words of a list are named.
const listMost = 12

// list joins words for a sentence, and shortens a long list.
func list(words []string) string {
	if len(words) > listMost {
		return strings.Join(words[:listMost], ", ") + fmt.Sprintf(" and %d more", len(words)-listMost)
	}
	return strings.Join(words, ", ")
}

// allOf joins words and shortens nothing.
func allOf(words []string) string { return strings.Join(words, ", ") }

// unique returns the words in their order, each once.
func unique(words []string) []string {
	seen := map[string]bool{}
	return slices.DeleteFunc(words, func(w string) bool {
		before := seen[w]
		seen[w] = true
		return before
	})
}

func orNone(words []string) string {
	if len(words) == 0 {
		return "none"
	}
	return list(words)
}

func orNoneText(s string) string {
	if s == "" {
		return "none"
	}
	return s
}

// Duration writes a duration as people say it: 40 s, 4 min, 1 h 30 min.
func Duration(d time.Duration) string {
	minutes := int(d.Round(time.Minute).Minutes())
	switch {
	case d < time.Minute:
		return fmt.Sprintf("%d s", max(1, int(d.Seconds())))
	case minutes < 60:
		return fmt.Sprintf("%d min", minutes)
	case minutes%60 == 0:
		return fmt.Sprintf("%d h", minutes/60)
	}
	return fmt.Sprintf("%d h %d min", minutes/60, minutes%60)
}

// The notes of lastTime, by which Impact finds them.
const (
	neverDone  = "Duration unknown (first time here)."
	tookBefore = "It took "
	tookAfter  = " last time."
)

// lastTime returns the note on how long the operation took when it last did the same. Its wants and roles
// are known by then, and the bytes that come.
func (p Plan) lastTime(c Cluster) []string {
	last := c.History.Last
	if c.History.Took != nil {
		last = c.History.Took[p.Scope()]
	}
	if last <= 0 {
		return []string{neverDone}
	}
	return []string{tookBefore + Duration(last) + tookAfter}
}

// Scope identifies what a plan changes, as far as its duration depends on that.
func (p Plan) Scope() string {
	magnitude := bits.Len64(uint64(max(bytesOf(p.noted(factBytes)), 0))) / 2
	return digestOf([]string{allPairWords(p.Roles), strings.Join(p.patches(), " "), strconv.Itoa(magnitude)})[:12]
}

// fullSentence turns a clause into a sentence; "" stays "".
func fullSentence(clause string) string {
	s := capitalized(clause)
	if s == "" || strings.ContainsAny(s[len(s)-1:], ".?!") {
		return s
	}
	return s + "."
}

func isAre(n int, noun string) string { return count(n, noun) + " " + be(n) }

func be(n int) string {
	if n == 1 {
		return "is"
	}
	return "are"
}

// addSizes adds sizes that nodes claim, up to the largest one that there is.
func addSizes(a, b int64) int64 {
	if b > math.MaxInt64-a {
		return math.MaxInt64
	}
	return a + b
}

func size(n int64) string { return humanize.IBytes(uint64(max(n, 0))) }

func runningClause(n int) string {
	switch n {
	case 1:
		return "the role is running"
	case 2:
		return "both roles are running"
	}
	return fmt.Sprintf("all %d roles are running", n)
}

// age says in words how long before now a time was.
func age(now, t time.Time) string {
	switch d := now.Sub(t); {
	case d < 0:
		return "in the future"
	case d < 48*time.Hour:
		return Duration(d)
	default:
		return fmt.Sprintf("%d days", int(d.Hours())/24)
	}
}

// nodeWords returns how a sentence names a node: by its IP, or as "the core".
var nodeWords = kato.NodeName
