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

// This file reads the entries of earlier versions. They have the command as one text, and neither its effect nor its software.

// namesSoftware lists the operations of earlier versions whose plans have patches or packages.
var namesSoftware = []string{"patch install", "patch reinstall", "patch revert", "patch reset", "os patch"}

// earlier returns what a later version would have recorded at a run's start, and the name of its cluster at that time. It prefers
// the log, which the chain protects, to the run's record. It notes in r what comes from the record, and what is not recorded.
func (x *index) earlier(tx store.Tx, s story, r *Row) (change *auditlog.Change, cluster string) {
	change = &auditlog.Change{Approvers: s.approvers}
	change.Command, change.Reason, cluster = splitCommand(s.asked.Detail)
	cluster = cmp.Or(s.start.Cluster, cluster)
	if cluster == "" {
		r.NotRecorded = append(r.NotRecorded, "cluster")
	}
	if change.Command == "" {
		r.NotRecorded = append(r.NotRecorded, "command", "reason")
	}

	change.Operation, change.Effect = x.operationOf(change.Command)
	needsSoftware := slices.Contains(namesSoftware, change.Operation) || change.Command == ""
	if change.Effect != "" && !needsSoftware {
		return change, cluster
	}

	recorded, ok := fromRecord(tx, r.Run)
	change.Effect = cmp.Or(change.Effect, recorded.Effect)
	change.Software = recorded.Software
	r.FromRecord = len(recorded.Software) > 0
	if needsSoftware && !ok {
		r.NotRecorded = append(r.NotRecorded, "software")
	}

	if change.Effect == "" {
		r.NotRecorded = append(r.NotRecorded, "effect")
		r.addDetail("Whether this command only reads is not recorded")
	}

	return change, cluster
}

// fromRecord returns what the record of a run says. ok is false if the record is gone or can't be read.
func fromRecord(tx store.Tx, id string) (c auditlog.Change, ok bool) {
	record, ok, err := runs.Get(tx, id)
	if ok && err == nil {
		c, err = runs.ChangeOf(tx, record)
	}

	for _, f := range cmp.Or(record.Plan, &model.Plan{}).Facts {
		// Plans from before release 1.0.0 name their patches only in a fact.
		if c.Software == nil && (f.Name == "patches" || f.Name == "patches on record") {
			c.Software = strings.Split(f.Value, ", ")
		}
	}

	return c, ok && err == nil
}

// operationOf returns the name and the effect of alsbot's own operation that a command begins with. Both are "" for a procedure,
// whose effect may have changed since.
func (x *index) operationOf(command string) (name, effect string) {
	begins := func(words string) bool { return strings.HasPrefix(command+" ", words+" ") }
	if slices.ContainsFunc(x.cfg.Procedures, func(p config.Procedure) bool { return begins(p.Name) }) {
		return "", ""
	}
	if begins("daily") || begins("plan") { // These reads have no operation in the catalogue.
		return "", string(model.Read)
	}

	for i := range ops.Operations { // An operation is too large to copy.
		if op := &ops.Operations[i]; len(op.Name) > len(name) && begins(op.Name) {
			name, effect = op.Name, string(op.Effect(model.Request{Operation: op.Name}))
		}
	}

	return name, effect
}

// splitCommand takes the reason and the cluster off the end of a text that model.Command has written.
func splitCommand(text string) (command, reason, cluster string) {
	if at := strings.LastIndex(text, " @"); at >= 0 && !strings.ContainsAny(text[at+2:], ` "'`) {
		cluster = text[at+2:]
		text = text[:at]
	}
	command, reason, _ = strings.Cut(text, " --reason ")
	if n := len(reason); n >= 2 && strings.ContainsRune(`"'`, rune(reason[0])) {
		reason = strings.ReplaceAll(reason[1:n-1], `"'"'"`, `"`)
	}
	return command, reason, cluster
}
