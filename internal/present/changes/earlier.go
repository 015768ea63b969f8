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

// reconstructChange returns, for a run of an earlier version, the change that a later version would have recorded at the run's start,
// and the name of its cluster at that time. It prefers the log, which the chain protects, to the run's record. It notes in row what
// comes from the record, and what is not recorded.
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
	needsSoftware := slices.Contains(operationsWithSoftware, change.Operation) || change.Command == ""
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

// changeFromRecord returns the change that the record of a run describes. ok is false if the record is gone or can't be read completely.
// The change then contains what could still be read.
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

// operationOf returns the name and the effect of alsbot's own operation that a command begins with. The longest name wins.
// Both results are "" for a procedure, whose effect may have changed since the command ran.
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

// splitCommand takes the reason and the cluster off the end of a text that model.Request.Command wrote, and removes the reason's quotes.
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
