package probe

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/printed"
)

// This file uses kato's history as evidence. kato records every command that changes
// something with its result, even in versions whose exit status is always 0.
// An entry is evidence of a step only if it is newer than the step: it was not
// in the list that was read just before, and its time, by the clock of the node
// that wrote it, is not before that. It must be of the same node and the same
// command: people run kato too. The history can contradict what kato printed or logged.
// Nobody knows its real layout, so a command doesn't need its confirmation: see
// processes.go and kato_log.go for the other sources.

// The IDs of the probes of kato's history and of a node's clock.
var (
	HistoryID         = model.StepID{Key: "history", Label: "read kato's history"}
	probeHistoryAfter = model.StepID{Key: "history-after", Label: "read kato's history again"}
	probeClock        = model.StepID{Key: "clock", Label: "read the node's clock"}
)

// These say for people what counts as evidence.
const (
	NewEntryWords     = "kato's log or history records the command as successful"
	NewProcessesWords = "`ps` shows new processes for the affected roles"
)

// History returns a probe of the history.
func History(c model.Cluster, id model.StepID) model.Step {
	return Kato(c, id, "history", "--json").Tolerated()
}

// HistoryBefore returns the probes that tell later whether an entry of kato's log or
// history is newer than a step on this node. They run last: what somebody does
// between them and the step looks like the step's own work. The clock follows the history, so the history may also be read a little
// earlier, unless UndatedHistory objects.
func HistoryBefore(c model.Cluster, node string) []model.Step {
	clock := Clock(node)
	// Last makes a probe wait for the ordinary checks, and VeryLast also for the other Last probes.
	clock.Last = true
	clock.VeryLast = true
	history := History(c, HistoryID)
	history.Last = true
	return []model.Step{clock, history, logProbe(node)}
}

// UndatedHistory returns the probe of the history among some checks, if the results don't show that the clock will tell earlier
// entries from those of the run. Then only the position in the list does, and the history has to be read after the other checks.
func UndatedHistory(checks []model.Step, rs model.Results) (history model.Step, undated bool) {
	i := slices.IndexFunc(checks, func(s model.Step) bool { return s.Key == HistoryID.Key })
	// HistoryBefore reads the clock too. Checks without the clock read the history for another purpose.
	_, isEvidence := rs.Of(probeClock, model.AnyNode)
	all, err := ReadStep(rs, HistoryID, kato.ReadHistory)
	if i < 0 || !isEvidence || err != nil { // A history that can't be read proves nothing later.
		return history, false
	}
	noTime := func(a kato.Action) bool { return a.When == "" }
	return checks[i], ReadClock(rs, model.AnyNode).IsZero() || len(all) == 0 || slices.ContainsFunc(all, noTime)
}

// HistoryAfter returns the probes that read what kato has recorded about a command since HistoryBefore ran.
func HistoryAfter(c model.Cluster, rs model.Results, command string) []model.Step {
	return append([]model.Step{History(c, probeHistoryAfter)}, logAfter(rs, command)...)
}

// Clock returns the probe that ReadClock reads.
func Clock(node string) model.Step {
	return probeClock.Probe(node, []string{"date", "-u", "+%Y-%m-%dT%H:%M:%S.%NZ"}).Tolerated()
}

// ReadClock returns what a node's clock showed, or any node's if node is ""; the zero time
// if it could not be read.
func ReadClock(rs model.Results, node string) time.Time {
	r, ok := rs.Of(probeClock, node)
	if !ok || !r.OK() || r.Cut {
		return time.Time{}
	}
	at, err := time.Parse(time.RFC3339, strings.TrimSpace(strings.Join(printed.Lines(r.Output), "")))
	if err != nil {
		return time.Time{}
	}
	return at.UTC()
}

// The keys under which NoteHistory stores its readings in a plan.
const (
	SubjectHistory = "kato's history"
	SubjectClock   = "the node's clock"

	subjectHistoryText = "the digest of kato's history"
)

// NoteHistory notes what HistoryBefore found about a command.
func NoteHistory(p *model.Plan, rs model.Results, command string) {
	p.Note(SubjectHistory, baseline(rs, HistoryID, command))
	// There is no baseline if the history couldn't be parsed. A digest of its text can still show later that nothing was added.
	if p.Noted(SubjectHistory) == "" {
		p.Note(subjectHistoryText, historyDigest(rs, HistoryID))
	}
	if at := ReadClock(rs, model.AnyNode); !at.IsZero() {
		p.Note(SubjectClock, at.Format(time.RFC3339Nano))
	}
}

// historyDigest identifies the text of a history, whatever its layout is. It returns "" if kato printed nothing, an error or its usage.
func historyDigest(rs model.Results, id model.StepID) string {
	r, ran := rs.Of(id, model.AnyNode)
	text := strings.TrimSpace(strings.Join(printed.Lines(r.Output), "\n"))
	if !ran || text == "" || failure.Occurred(r, failure.CompleteOutput) || historyRefusal.MatchString(text) {
		return ""
	}
	return model.DigestOf(text)[:16]
}

// historyRefusal matches the answer of a kato that lacks the command `history` or its flag. Old versions end with status 0 even then.
var historyRefusal = regexp.MustCompile(`(?i)usage:|not a kato command`)

// historyUnchanged reports whether a history of an unknown layout has the same text as before the run, and so has no new entry.
func historyUnchanged(p model.Plan, rs model.Results) bool {
	before := p.Noted(subjectHistoryText)
	return before != "" && before == historyDigest(rs, probeHistoryAfter)
}

// evidence is what the history says of a command since the plan was made.
type evidence int

// The kinds of evidence that kato's log or history gives of a step.
const (
	evidenceNone    evidence = iota // the history could not be read, now or before, or does not say
	EvidenceMissing                 // the history has no new entry
	EvidenceSuccess
	EvidenceFailure
	EvidenceDisputed // the log reports success, but the history has no new entry
)

// readHistory returns the entries of a command. known is false if the history
// cannot be read.
func readHistory(rs model.Results, id model.StepID, command string) (entries []kato.Action, known bool) {
	all, err := ReadStep(rs, id, kato.ReadHistory)
	for _, a := range all {
		if strings.Contains(" "+a.Command+" ", " "+command+" ") {
			entries = append(entries, a)
		}
	}

	if NewestFirst(entries) {
		slices.Reverse(entries)
	}

	// The history may be empty before the run, which is the probe HistoryID. After kato has run, an empty history can't be right.
	return entries, err == nil && (len(all) > 0 || id == HistoryID)
}

// NewestFirst reports whether entries are listed backwards. Nobody knows in
// which order kato lists them.
func NewestFirst(entries []kato.Action) bool {
	var at []time.Time
	for _, a := range entries {
		t, err := time.Parse(time.RFC3339Nano, a.When)
		if err != nil {
			return false
		}
		at = append(at, t)
	}
	up := func(a, b time.Time) int { return a.Compare(b) }
	return !slices.IsSortedFunc(at, up) && slices.IsSortedFunc(at, func(a, b time.Time) int { return up(b, a) })
}

// baseline describes the entries of a command, for newEntries to compare with. It returns "" if the history could not be
// read.
func baseline(rs model.Results, id model.StepID, command string) string {
	entries, known := readHistory(rs, id, command)
	if !known {
		return ""
	}
	return fingerprint(entries)
}

// fingerprint describes a list of entries for a baseline: their number, their digest, and the newest entry.
func fingerprint(entries []kato.Action) string {
	last := kato.Action{}
	if len(entries) > 0 {
		last = entries[len(entries)-1]
	}
	return fmt.Sprintf("%d:%.16s %s", len(entries), model.DigestOf(entries), last.Mark())
}

// newEntries returns the entries of a command that are newer than the plan's
// baseline. known is false if that cannot be told.
func newEntries(p model.Plan, rs model.Results, command string) (fresh []kato.Action, known bool) {
	// The baseline has the form "COUNT:DIGEST NEWEST", as fingerprint writes it.
	before := p.Noted(SubjectHistory)
	now, known := readHistory(rs, probeHistoryAfter, command)
	count, newest, _ := strings.Cut(before, " ")
	count, _, _ = strings.Cut(count, ":")
	had, err := strconv.Atoi(count)
	if !known || err != nil || had < 0 {
		return nil, false
	}

	switch at := lastMarked(now, newest); {
	case had == 0:
		fresh = now
	case len(now) >= had && fingerprint(now[:had]) == before:
		fresh = now[had:]
	case at >= 0 && at < had && now[at].When != "" && p.Noted(SubjectClock) != "": // kato has dropped old entries since
		fresh = now[at+1:]
	default:
		return nil, false
	}

	return markEarlierUnclear(fresh, p.Noted(SubjectClock))
}

// lastMarked returns the last entry with this mark, or -1.
func lastMarked(entries []kato.Action, mark string) int {
	for i := len(entries) - 1; i >= 0; i-- {
		if entries[i].Mark() == mark {
			return i
		}
	}
	return -1
}

// markEarlierUnclear sets the status of entries that are older than clock to "unclear". They may belong to an earlier command,
// or the clock was set back. known is false if the time of an entry cannot be read.
func markEarlierUnclear(entries []kato.Action, clock string) (out []kato.Action, known bool) {
	since, err := time.Parse(time.RFC3339, clock)
	if err != nil { // Without a clock, the position in the list decides.
		return entries, true
	}

	for _, a := range entries {
		at, err := time.Parse(time.RFC3339Nano, a.When)
		switch {
		case a.When != "" && err != nil:
			return nil, false
		case a.When != "" && at.Before(since):
			a.Status = "unclear"
		}
		out = append(out, a)
	}

	return out, true
}

// entryOf reports whether an entry of kato's history can belong to a step. The nodes must match if both are known. The entry must
// have all words of the step or, if command isn't "", exactly the words of command.
func entryOf(a kato.Action, c model.Cluster, s model.Step, command string) bool {
	core := c.CoreIP()
	node := c.CanonicalName(a.Node)
	stepNode := s.Node
	if stepNode == model.Core {
		stepNode = core // It stays Core if the core's address is unknown.
	}

	if node != "" && stepNode != model.Core && node != stepNode {
		return false
	}

	words := strings.Fields(a.Command)
	return namesStep(a, s) || command != "" && len(words) > 1 && strings.Join(words[1:], " ") == command
}

// namesStep reports whether an entry has all words of a step, and not only the command's.
func namesStep(a kato.Action, s model.Step) bool {
	words := strings.Fields(a.Command)
	return len(words) > 1 && len(s.Argv) > 1 && slices.Equal(words[1:], s.Command()[1:])
}

// recordsArguments reports whether this kato records commands with their arguments. If it does, a bare `kato restart` restarted
// everything, and somebody else ran it.
func recordsArguments(all []kato.Action, command string) bool {
	return slices.ContainsFunc(all, func(a kato.Action) bool {
		return strings.Contains(a.Command, " --") || strings.Contains(a.Command, " "+command+" ")
	})
}

// RecordedOf returns what kato has recorded of one of the steps that run a command. A failure in its log or its history counts.
// A success in the log counts unless the history contradicts it, because kato can log success for a command that did nothing.
func RecordedOf(c model.Cluster, p model.Plan, rs model.Results, steps []model.Step, step int, command string) evidence {
	logged := loggedOf(c, rs, steps, step, command)
	listed := listedOf(c, p, rs, steps, step, command)
	switch {
	case logged == EvidenceFailure, listed == EvidenceFailure:
		return EvidenceFailure
	case logged != EvidenceSuccess:
		return listed
	case listed == EvidenceMissing, historyUnchanged(p, rs):
		return EvidenceDisputed
	}

	return EvidenceSuccess
}

// listedOf returns what kato's history says of one of the steps that run a command.
func listedOf(c model.Cluster, p model.Plan, rs model.Results, steps []model.Step, step int, command string) evidence {
	fresh, known := newEntries(p, rs, command)
	if !known {
		return evidenceNone
	}
	all, _ := ReadStep(rs, probeHistoryAfter, kato.ReadHistory)
	return evidenceOf(matchEntries(c, fresh, steps, command, recordsArguments(all, command))[step])
}

// matchEntries finds the entry of each step among new ones, in order. Each entry counts once.
func matchEntries(c model.Cluster, fresh []kato.Action, steps []model.Step, command string, withArguments bool) []kato.Action {
	found := make([]kato.Action, len(steps))
	counted := make([]bool, len(fresh))
	// If kato records arguments, the bare command is somebody else's. With "", entryOf accepts only a step's full command line.
	if withArguments {
		command = ""
	}

	for i, s := range steps {
		// kato may first note that a command began, and then how it ended.
		for j, a := range fresh {
			if counted[j] || !entryOf(a, c, s, command) {
				continue
			}
			found[i] = a
			counted[j] = true
			if e := evidenceOf(a); e == EvidenceSuccess || e == EvidenceFailure {
				break
			}
		}
	}

	return found
}

// evidenceOf returns what an entry says.
func evidenceOf(a kato.Action) evidence {
	switch strings.ToLower(a.Status) {
	case "succeeded":
		return EvidenceSuccess
	case "failed":
		return EvidenceFailure
	// A step for which no entry was found has the zero Action.
	case "":
		return EvidenceMissing
	}
	return evidenceNone
}

// The values of the fact that says how a command ended.
const (
	CommandDone   = "done"
	CommandFailed = "failed"
	NotBegun      = "not begun"
	NotInHistory  = "missing from kato's history"
)
