// Package label words the buttons that stand for commands: `os reboot --node web1 @web` becomes "Reboot web1".
//
// A label says if its command is only a plan, destroys data, skips the approval or names another cluster than the message.
// Those words stay when a long label is cut. words.go has the words of each operation.
package label

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"alsbot/bot/phrase"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/text/prose"
	"alsbot/jobs/builtin"
)

const (
	maxLabel   = 75 // Slack's limit, in code points
	maxCluster = 32 // leaves room for a verb beside all warnings
)

// Button is a command and what is known of its place in a message.
type Button struct {
	Command string
	Words   string // replaces the operation's words, if the author of the message has better ones
	Here    string // the cluster that the text beside the button is about, if any
	Undoes  bool   // The command takes back the run of the message.
	// SaysWhen is for reports and schedules. Their readers expect installations and restarts at night, so the label says "now".
	SaysWhen bool
}

// Set gives the buttons of one message labels that differ. Its zero value knows alsbot's own commands.
type Set struct {
	Commands model.Catalogue // has the procedures of the config too
	taken    []string
}

// Add returns the label of one more button. If another button has that label, it gets its cluster, or else a number.
func (s *Set) Add(b Button) string {
	d := s.draft(b)
	text := d.text(b.Here, "")
	if slices.Contains(s.taken, text) {
		text = d.text("", "")
	}
	for n := 2; slices.Contains(s.taken, text); n++ {
		text = d.text(b.Here, " ("+strconv.Itoa(n)+")")
	}
	s.taken = append(s.taken, text)
	return text
}

// draft is a label in parts. Only its words may be cut.
type draft struct{ warning, words, cluster string }

func (s *Set) draft(b Button) draft {
	if s.Commands == nil {
		s.Commands = builtin.Operations
	}
	if b.Words == b.Command { // Refusals and stored advice repeat the command where they have no words.
		b.Words = ""
	}

	req, err := grammar.ParseForAnyKind(b.Command, s.Commands)
	if err != nil { // The command is incomplete, or its procedure has left the config. Other words could be wrong.
		return draft{words: cmp.Or(b.Words, prose.Capitalized(b.Command)), cluster: grammar.NamedCluster(b.Command)}
	}

	op, _ := s.Commands.Find(req.Operation)
	words := wordsOf(op, req, b.SaysWhen)
	if b.Undoes {
		words = "undo: " + words
	}

	d := draft{warning: warningOf(op, req), cluster: req.Cluster}
	if d.warning == "" {
		words = prose.Capitalized(words)
	}

	d.words = cmp.Or(b.Words, words)
	return d
}

// warningOf returns what has to come first, because a phone cuts off the end of a label.
func warningOf(op model.Operation, req model.Request) (warning string) {
	if req.Dry {
		return "Plan only: "
	}
	if req.Has(model.FlagBreakGlass) {
		warning = "No approval: "
	}
	if op.Effect != nil && op.Effect(req) == model.Destroy && !op.Scratch && !hostbackup.MayNameOwnHost(req) {
		warning += "Destructive: "
	}
	return warning
}

// text joins the parts, and names the cluster unless it is here.
func (d draft) text(here, end string) string {
	fit := func() string { return phrase.Shorten(d.warning+d.words, maxLabel-utf8.RuneCountInString(end)) + end }
	if d.cluster != "" && d.cluster != here && !slices.Contains(strings.Fields(fit()), "@"+d.cluster) {
		end = " @" + phrase.Shorten(d.cluster, maxCluster) + end
	}
	return fit()
}
