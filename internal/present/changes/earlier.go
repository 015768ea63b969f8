package changes

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// This file reads the entries of earlier versions. They contain the command as one text, and neither its effect nor its software.

// operationsWithSoftware lists the operations of earlier versions whose plans contain patches or packages.
var operationsWithSoftware = []string{"patch install", "patch reinstall", "patch revert", "patch reset", "os patch"}

// reconstructChange describes a run whose audit entries come from an earlier version of alsbot, and contain only the command's text.
// It returns the change that a later version would have recorded at the run's start, and the name of its cluster at that time.
// It prefers the audit log, which a hash chain protects, to the run's stored record. It notes in row what comes from the record,
// and what is not recorded.
func (idx *index) reconstructChange(tx store.Tx, entries runEntries, row *Row) (change *auditlog.Change, cluster string) {
	change = &auditlog.Change{Approvers: entries.approvers}
	change.Command, change.Reason, cluster = splitCommand(entries.asked.Detail)
	cluster = cmp.Or(entries.start.Cluster, cluster)
	if cluster == "" {
		row.NotRecorded = append(row.NotRecorded, "cluster")
	}
	if change.Command == "" {
		row.NotRecorded = append(row.NotRecorded, "command", "reason")
	}

	change.Operation, change.Effect = idx.operationOf(change.Command)
	// Software means the patches or packages of the run, which only its record has. An unknown command may have had some.
	needsSoftware := slices.Contains(operationsWithSoftware, change.Operation) || change.Command == ""
	// Effect says whether the command only reads, or how much it disturbs. It is "" if the command's text doesn't tell.
	if change.Effect != "" && !needsSoftware {
		return change, cluster
	}

	recorded, hasRecord := changeFromRecord(tx, row.Run)
	change.Effect = cmp.Or(change.Effect, recorded.Effect)
	change.Software = recorded.Software
	row.FromRecord = len(recorded.Software) > 0
	if needsSoftware && !hasRecord {
		row.NotRecorded = append(row.NotRecorded, "software")
	}

	if change.Effect == "" {
		row.NotRecorded = append(row.NotRecorded, "effect")
		row.addDetail("Whether this command only reads is not recorded")
	}

	return change, cluster
}

// changeFromRecord returns what a run changed according to its stored record, for audit entries that lack those details. ok is false
// if the record is gone or can't be read completely. The change then contains what could still be read.
func changeFromRecord(tx store.Tx, id string) (change auditlog.Change, ok bool) {
	record, exists, err := runs.Get(tx, id)
	if exists && err == nil {
		change, err = runs.ChangeOf(tx, record)
		ok = err == nil
	}

	if change.Software == nil && record.Plan != nil {
		change.Software = patchesInFacts(record.Plan.Facts)
	}
	return change, ok
}

// patchesInFacts returns the patches that a plan's facts list, or nil. Plans from before release 1.0.0 name their patches only there.
func patchesInFacts(facts []model.Fact) []string {
	for _, fact := range facts {
		if fact.Name == "patches" || fact.Name == "patches on record" {
			return strings.Split(fact.Value, ", ")
		}
	}
	return nil
}

// operationOf returns the name of alsbot's own operation that a command begins with, and its effect, such as "read" or "restart".
// The longest name wins. Both results are "" for a procedure from the config, whose effect may have changed since the command ran.
func (idx *index) operationOf(command string) (name, effect string) {
	beginsWith := func(words string) bool { return strings.HasPrefix(command+" ", words+" ") }
	isProcedure := slices.ContainsFunc(idx.cfg.Procedures, func(p config.Procedure) bool { return beginsWith(p.Name) })
	if isProcedure {
		return "", ""
	}
	if beginsWith("daily") || beginsWith("plan") { // These reads have no operation in the catalogue.
		return "", string(model.Read)
	}

	for i := range ops.Operations {
		op := &ops.Operations[i] // An operation is too large to copy.
		if len(op.Name) > len(name) && beginsWith(op.Name) {
			name = op.Name
			effect = string(op.Effect(model.Request{Operation: op.Name}))
		}
	}

	return name, effect
}

// splitCommand splits a logged command, such as `os patch --reason "audit" @prod`, into the command, the reason without its quotes,
// and the cluster. model.Request.Command wrote the text.
func splitCommand(text string) (command, reason, cluster string) {
	if at := strings.LastIndex(text, " @"); at >= 0 {
		name := text[at+len(" @"):]
		if isInsideQuotes := strings.ContainsAny(name, ` "'`); !isInsideQuotes {
			cluster = name
			text = text[:at]
		}
	}

	command, reason, _ = strings.Cut(text, " --reason ")
	isQuoted := len(reason) >= 2 && strings.ContainsRune(`"'`, rune(reason[0]))
	if isQuoted {
		// model.Quote writes a double quote in this way if the text contains both kinds of quotes.
		reason = strings.ReplaceAll(reason[1:len(reason)-1], `"'"'"`, `"`)
	}
	return command, reason, cluster
}
