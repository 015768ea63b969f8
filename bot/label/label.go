// Package label writes the labels of the buttons that stand for commands: `os reboot --node web1 @web` becomes "Reboot web1".
//
// A label says if its command is only a plan, destroys data, skips the approval or names another cluster than the message.
// Those words stay when a long label is cut. words.go contains the words of each operation.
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
	maxCluster = 32 // the length of a cluster's name in a label; it leaves space for a verb beside all warnings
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
	Commands model.Catalogue // contains the procedures of the config too
	taken    []string
}

// Add returns the label of one more button. If another button has that label already, the new label also names its cluster. If that
// doesn't make it unique, it gets a number instead.
func (s *Set) Add(b Button) string {
	const noCluster = "" // The text beside the button is taken to name no cluster, so the label has to.

	parts := s.draft(b)
	text := parts.text(b.Here, "")
	if slices.Contains(s.taken, text) {
		text = parts.text(noCluster, "")
	}
	for n := 2; slices.Contains(s.taken, text); n++ {
		text = parts.text(b.Here, " ("+strconv.Itoa(n)+")")
	}

	s.taken = append(s.taken, text)
	return text
}

// draft is a label in parts. Only its words may be cut.
type draft struct{ warning, words, cluster string }

// draft returns the parts of a button's label: the warnings about its command, the words that describe it, and its cluster.
func (s *Set) draft(b Button) draft {
	if s.Commands == nil {
		s.Commands = builtin.Operations
	}
	if b.Words == b.Command { // Refusals and stored advice repeat the command where they have no words.
		b.Words = ""
	}

	req, err := grammar.ParseForAnyKind(b.Command, s.Commands)
	if err != nil { // The command is incomplete, or its procedure was removed from the config. Other words could be wrong.
		return draft{words: cmp.Or(b.Words, prose.Capitalized(b.Command)), cluster: grammar.NamedCluster(b.Command)}
	}

	op, _ := s.Commands.Find(req.Operation)
	words := wordsOf(op, req, b.SaysWhen)
	if b.Undoes {
		words = "undo: " + words
	}

	warning := warningOf(op, req)
	if warning == "" { // The words begin the label.
		words = prose.Capitalized(words)
	}

	return draft{warning: warning, words: cmp.Or(b.Words, words), cluster: req.Cluster}
}

// warningOf returns the warnings with which the label of a command's button begins, or "". They mark a dry run, a command that skips the
// approval, and one that destroys data. They come first, because a phone cuts off the end of a label.
func warningOf(op model.Operation, req model.Request) string {
	if req.Dry {
		return "Plan only: "
	}

	warning := ""
	if req.Has(model.FlagBreakGlass) {
		warning = "No approval: "
	}
	if isDestructive(op, req) {
		warning += "Destructive: "
	}
	return warning
}

// isDestructive reports whether a button's label warns that its request destroys data. It doesn't for an operation on a scratch cluster,
// which holds nothing of value. Nor does it for a restore beside the live data whose effect depends on whether --node is the backup's own
// host.
func isDestructive(op model.Operation, req model.Request) bool {
	destroys := op.Effect != nil && op.Effect(req) == model.Destroy
	return destroys && !op.Scratch && !hostbackup.MayNameOwnHost(req)
}

// text joins the parts to a label that ends with suffix. It adds the cluster before the suffix, unless the label names the cluster
// already, or the cluster is knownCluster, which the text beside the button is about.
func (d draft) text(knownCluster, suffix string) string {
	text := d.fit(suffix)
	needsCluster := d.cluster != "" && d.cluster != knownCluster
	namesCluster := slices.Contains(strings.Fields(text), "@"+d.cluster)
	if !needsCluster || namesCluster {
		return text
	}

	return d.fit(" @" + phrase.Shorten(d.cluster, maxCluster) + suffix)
}

// fit returns the warning and the words, followed by suffix. It cuts the words so that the result has at most maxLabel code points.
func (d draft) fit(suffix string) string {
	return phrase.Shorten(d.warning+d.words, maxLabel-utf8.RuneCountInString(suffix)) + suffix
}
