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

// This file uses kato's history as evidence. kato records every command that changes something with its result, even in versions
// whose exit status is always 0.
//
// An entry is evidence of a step only if it is newer than the step: it was not in the list that was read just before, and its time, by
// the clock of the node that wrote it, is not before that reading. The entry must be of the same node and the same command, because
// people run kato too.
//
// The history can contradict what kato printed or logged. Nobody knows its real layout, so a command doesn't need its confirmation:
// see processes.go and kato_log.go for the other sources.

// The IDs of the probes of kato's history and of a node's clock.
var (
	HistoryID         = model.StepID{Key: "history", Label: "read kato's history"}
	probeHistoryAfter = model.StepID{Key: "history-after", Label: "read kato's history again"}
	probeClock        = model.StepID{Key: "clock", Label: "read the node's clock"}
)

// These texts explain to people what counts as evidence.
const (
	NewEntryWords     = "kato's log or history records the command as successful"
	NewProcessesWords = "`ps` shows new processes for the affected roles"
)

// History returns a probe of kato's history.
func History(c model.Cluster, id model.StepID) model.Step {
	return Kato(c, id, "history", "--json").Tolerated()
}

// HistoryBefore returns the checks that note the node's clock, kato's history and the end of kato's log just before a step on this node.
// They show later whether an entry there is newer than the step. They run last, because what somebody else does between them and the
// step looks like the step's own work. The clock is read after the history, so the history may also be read a little earlier,
// unless UndatedHistory says otherwise.
func HistoryBefore(c model.Cluster, node string) []model.Step {
	clock := Clock(node)
	// Last makes a probe wait for the ordinary checks, and VeryLast also for the other Last probes.
	clock.Last = true
	clock.VeryLast = true

	history := History(c, HistoryID)
	history.Last = true
	return []model.Step{clock, history, logProbe(node)}
}

// UndatedHistory reports whether times can't distinguish the earlier entries of kato's history from those of the run, because the
// results lack the node's clock or the entries' times. Then only the position in the list can, so the history has to be read after the
// other checks. history is its probe among checks.
func UndatedHistory(checks []model.Step, rs model.Results) (history model.Step, undated bool) {
	i := slices.IndexFunc(checks, func(s model.Step) bool { return s.Key == HistoryID.Key })
	// HistoryBefore reads the clock too. Checks without the clock read the history for another purpose.
	_, isEvidence := rs.Of(probeClock, model.AnyNode)
	if i < 0 || !isEvidence {
		return model.Step{}, false
	}

	entries, err := ReadStep(rs, HistoryID, kato.ReadHistory)
	if err != nil { // A history that can't be read proves nothing later.
		return model.Step{}, false
	}

	lacksClock := ReadClock(rs, model.AnyNode).IsZero()
	lacksTimes := len(entries) == 0 || slices.ContainsFunc(entries, func(entry kato.Action) bool { return entry.When == "" })
	return checks[i], lacksClock || lacksTimes
}

// HistoryAfter returns the probes that read what kato recorded about a command since HistoryBefore ran.
func HistoryAfter(c model.Cluster, rs model.Results, command string) []model.Step {
	return append([]model.Step{History(c, probeHistoryAfter)}, logAfter(rs, command)...)
}

// Clock returns the probe that ReadClock reads.
func Clock(node string) model.Step {
	return probeClock.Probe(node, []string{"date", "-u", "+%Y-%m-%dT%H:%M:%S.%NZ"}).Tolerated()
}

// ReadClock returns what a node's clock showed, or any node's if node is "". It returns the zero time if the clock couldn't be read.
func ReadClock(rs model.Results, node string) time.Time {
	r, ok := rs.Of(probeClock, node)
	if !ok || !r.OK() || r.Cut {
		return time.Time{}
	}

	text := strings.TrimSpace(strings.Join(printed.Lines(r.Output), ""))
	at, err := time.Parse(time.RFC3339, text)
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

// NoteHistory notes in a plan which entries kato's history has for a command before the run, and what the node's clock shows.
// After the run, this tells the run's own entries from earlier ones. rs must contain the results of HistoryBefore.
func NoteHistory(p *model.Plan, rs model.Results, command string) {
	p.Note(SubjectHistory, historyFingerprint(rs, HistoryID, command))
	// There is no fingerprint if the history couldn't be parsed. A digest of its text can still show later that nothing was added.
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
	if !ran || failure.Occurred(r, failure.CompleteOutput) {
		return ""
	}

	text := strings.TrimSpace(strings.Join(printed.Lines(r.Output), "\n"))
	if text == "" || historyRefusal.MatchString(text) {
		return ""
	}

	const digestLength = 16
	return model.DigestOf(text)[:digestLength]
}

// historyRefusal matches the answer of a kato that lacks the command `history` or its flag. Old versions end with status 0 even then.
var historyRefusal = regexp.MustCompile(`(?i)usage:|not a kato command`)

// historyUnchanged reports whether a history of an unknown layout has the same text as before the run, and so has no new entry.
func historyUnchanged(p model.Plan, rs model.Results) bool {
	before := p.Noted(subjectHistoryText)
	return before != "" && before == historyDigest(rs, probeHistoryAfter)
}

// evidence is what kato's log or history says of a command since the plan was made.
type evidence int

// The kinds of evidence that kato's log or history gives of a step.
const (
	evidenceNone    evidence = iota // the history could not be read, now or before, or does not say
	EvidenceMissing                 // the history has no new entry
	EvidenceSuccess
	EvidenceFailure
	EvidenceDisputed // the log reports success, but the history has no new entry
)

// readHistory returns the entries of kato's history that contain a command, the oldest first. known is false if the history
// cannot be read.
func readHistory(rs model.Results, id model.StepID, command string) (entries []kato.Action, known bool) {
	history, err := ReadStep(rs, id, kato.ReadHistory)
	if err != nil {
		return nil, false
	}

	for _, entry := range history {
		if strings.Contains(" "+entry.Command+" ", " "+command+" ") {
			entries = append(entries, entry)
		}
	}
	if NewestFirst(entries) {
		slices.Reverse(entries)
	}

	// The history may be empty before the run. After kato ran, an empty history can't be right.
	isBeforeRun := id == HistoryID
	return entries, len(history) > 0 || isBeforeRun
}

// NewestFirst reports whether the times of entries show that they are listed with the newest first. Nobody knows in which order kato
// lists them. It returns false if a time can't be read, or if all times are equal.
func NewestFirst(entries []kato.Action) bool {
	var times []time.Time
	for _, entry := range entries {
		at, err := time.Parse(time.RFC3339Nano, entry.When)
		if err != nil {
			return false
		}
		times = append(times, at)
	}

	isAscending := slices.IsSortedFunc(times, time.Time.Compare)
	isDescending := slices.IsSortedFunc(times, func(a, b time.Time) int { return b.Compare(a) })
	return isDescending && !isAscending
}

// historyFingerprint returns a short summary of a command's entries in kato's history, by which new entries are recognized after a run.
// It returns "" if the history could not be read.
func historyFingerprint(rs model.Results, id model.StepID, command string) string {
	entries, known := readHistory(rs, id, command)
	if !known {
		return ""
	}
	return fingerprint(entries)
}

// fingerprint summarizes entries of kato's history as "COUNT:DIGEST NEWEST": their number, their digest, and the time and status of the
// newest entry. A later reading of the history is compared with it to find the new entries.
func fingerprint(entries []kato.Action) string {
	last := kato.Action{}
	if len(entries) > 0 {
		last = entries[len(entries)-1]
	}
	return fmt.Sprintf("%d:%.16s %s", len(entries), model.DigestOf(entries), last.Mark())
}

// newEntries returns the entries for a command, such as "restart", that kato's history gained since the plan was made.
// The plan has notes of the history and of the node's clock at that time. known is false if the new entries can't be determined.
func newEntries(p model.Plan, rs model.Results, command string) (fresh []kato.Action, known bool) {
	entries, known := readHistory(rs, probeHistoryAfter, command)
	if !known {
		return nil, false
	}

	// The note has the form "COUNT:DIGEST NEWEST", as fingerprint writes it.
	before := p.Noted(SubjectHistory)
	countAndDigest, newestMark, _ := strings.Cut(before, " ")
	countText, _, _ := strings.Cut(countAndDigest, ":")
	oldCount, err := strconv.Atoi(countText)
	if err != nil || oldCount < 0 {
		return nil, false
	}

	clock := p.Noted(SubjectClock)
	beginsAsBefore := len(entries) >= oldCount && fingerprint(entries[:oldCount]) == before
	// If kato dropped old entries since, the entry that was the newest is now further up. Only times can confirm that.
	newest := lastMarked(entries, newestMark)
	hasMovedUp := newest >= 0 && newest < oldCount
	switch {
	case oldCount == 0, beginsAsBefore:
		fresh = entries[oldCount:]
	case hasMovedUp && entries[newest].When != "" && clock != "":
		fresh = entries[newest+1:]
	default:
		return nil, false
	}

	return markEarlierUnclear(fresh, clock)
}

// lastMarked returns the index of the last entry of kato's history whose time and status are those in mark, or -1.
func lastMarked(entries []kato.Action, mark string) int {
	for i, entry := range slices.Backward(entries) {
		if entry.Mark() == mark {
			return i
		}
	}
	return -1
}

// markEarlierUnclear returns entries of kato's history, with the status "unclear" for those that are older than clock, the node's time
// before the run. They may belong to an earlier command, or the clock was set back. known is false if an entry's time can't be read.
func markEarlierUnclear(entries []kato.Action, clock string) (marked []kato.Action, known bool) {
	since, err := time.Parse(time.RFC3339, clock)
	if err != nil { // Without a clock, the position in the list decides.
		return entries, true
	}

	for _, entry := range entries {
		if entry.When != "" {
			at, err := time.Parse(time.RFC3339Nano, entry.When)
			if err != nil {
				return nil, false
			}
			if at.Before(since) {
				entry.Status = "unclear"
			}
		}
		marked = append(marked, entry)
	}

	return marked, true
}

// mayBelongTo reports whether an entry of kato's history can be the record of a step. The nodes must match if both are known.
// The entry must have the step's whole command line. If command isn't "", those bare words, such as "restart", are accepted too,
// because some versions of kato may not record arguments.
func mayBelongTo(entry kato.Action, c model.Cluster, s model.Step, command string) bool {
	entryNode := c.CanonicalName(entry.Node)
	stepNode := s.Node
	if stepNode == model.Core {
		stepNode = c.CoreIP() // It stays Core if the core's address is unknown.
	}

	areNodesKnown := entryNode != "" && stepNode != model.Core
	if areNodesKnown && entryNode != stepNode {
		return false
	}

	// The first word is the path of kato, which may differ.
	words := strings.Fields(entry.Command)
	if len(words) < 2 {
		return false
	}
	hasWordsOfStep := len(s.Argv) > 1 && slices.Equal(words[1:], s.Command()[1:])
	isBareCommand := command != "" && strings.Join(words[1:], " ") == command
	return hasWordsOfStep || isBareCommand
}

// recordsArguments reports whether the entries show that this kato records commands with their arguments. If it does, a bare
// `kato restart` restarted everything, and somebody else ran it.
func recordsArguments(entries []kato.Action, command string) bool {
	return slices.ContainsFunc(entries, func(entry kato.Action) bool {
		hasOption := strings.Contains(entry.Command, " --")
		hasWordsAfterCommand := strings.Contains(entry.Command, " "+command+" ")
		return hasOption || hasWordsAfterCommand
	})
}

// RecordedOf returns how steps[index] ended according to kato's own log and history. All of steps run command, such as "restart".
// A failure in either counts. A success in the log counts unless the history has no new entry, which gives EvidenceDisputed.
// The reason is that kato can log success for a command that did nothing.
func RecordedOf(c model.Cluster, p model.Plan, rs model.Results, steps []model.Step, index int, command string) evidence {
	inLog := logEvidence(c, rs, steps, index, command)
	inHistory := historyEvidence(c, p, rs, steps, index, command)
	switch {
	case inLog == EvidenceFailure, inHistory == EvidenceFailure:
		return EvidenceFailure
	case inLog != EvidenceSuccess:
		return inHistory
	case inHistory == EvidenceMissing, historyUnchanged(p, rs):
		return EvidenceDisputed
	}

	return EvidenceSuccess
}

// historyEvidence returns how steps[index] ended according to the entries that kato's history gained during the run.
// All of steps run command, such as "restart". It returns evidenceNone if the new entries can't be determined.
func historyEvidence(c model.Cluster, p model.Plan, rs model.Results, steps []model.Step, index int, command string) evidence {
	fresh, known := newEntries(p, rs, command)
	if !known {
		return evidenceNone
	}

	history, _ := ReadStep(rs, probeHistoryAfter, kato.ReadHistory) // newEntries read it without an error.
	entries := matchEntries(c, fresh, steps, command, recordsArguments(history, command))
	return evidenceOf(entries[index])
}

// matchEntries finds the record of each step among fresh, the new entries of kato's log or history. All steps run command, such as
// "restart". The result has the order of the steps. Each entry counts once, and a step without one gets the zero Action.
// withArguments is true if kato records commands with their arguments.
func matchEntries(c model.Cluster, fresh []kato.Action, steps []model.Step, command string, withArguments bool) []kato.Action {
	matched := make([]kato.Action, len(steps))
	isUsed := make([]bool, len(fresh))
	// If kato records arguments, the bare command is somebody else's. With "", mayBelongTo accepts only a step's full command line.
	if withArguments {
		command = ""
	}

	for i, step := range steps {
		// kato may first note that a command began, and then how it ended.
		for j, entry := range fresh {
			if isUsed[j] || !mayBelongTo(entry, c, step, command) {
				continue
			}

			matched[i] = entry
			isUsed[j] = true
			if outcome := evidenceOf(entry); outcome == EvidenceSuccess || outcome == EvidenceFailure {
				break
			}
		}
	}

	return matched
}

// evidenceOf returns what an entry of kato's log or history says about how its command ended.
func evidenceOf(entry kato.Action) evidence {
	switch strings.ToLower(entry.Status) {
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
