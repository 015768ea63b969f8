package hostbackup

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// replication is what a script's function of that name has printed about a server, and about one of its databases.
type replication struct {
	isUnread, isReadOnly bool
	// sources has the hosts from which the server gets its data. A host is "" if it is unknown.
	sources []string
	// stalled is "paused" if the server doesn't apply that data, and "disconnected" if it gets none. detail is the server's error.
	stalled, detail string
	behind          time.Duration
	// followers has the replicas that read the binary log, and logged the only databases in that log.
	followers []string
	logged    string
	group     string // group names the kind of cluster whose member the server is.
	// These are the database's subscriptions that receive data, those that are enabled and don't, and its replication slots.
	subscriptions, idle, slots []string
}

// read takes one line of a script.
func (r *replication) read(key, value string) {
	switch key {
	case "replication":
		r.isUnread = true
	case "readonly":
		r.isReadOnly = true
	case "source":
		r.sources = append(r.sources, value)
	case "stalled":
		r.stalled = cmp.Or(r.stalled, value)
	case "detail":
		r.detail = value
	case "behind":
		r.behind = max(r.behind, time.Duration(min(prose.ParseBytes(value), 1<<32))*time.Second)
	case "follower":
		r.followers = append(r.followers, value[:max(strings.LastIndexByte(value, ':'), 0)])
	case "logged":
		r.logged = value
	case "group":
		r.group = value
	case "subscription":
		r.subscriptions = append(r.subscriptions, value)
	case "idle":
		r.idle = append(r.idle, value)
	case "slot":
		r.slots = append(r.slots, value)
	}
}

func readReplication(output []byte) (r replication) {
	for _, line := range printed.Lines(output) {
		key, value, _ := strings.Cut(line, "=")
		r.read(key, value)
	}
	return r
}

// isReplica reports whether the server takes its changes only from another one.
func (r replication) isReplica() bool { return r.isReadOnly && len(r.sources) > 0 }

// farBehind is the lag from which a backup says that its data is older than its time.
const farBehind = time.Hour

// addTo adds to the notes of a new backup why its data may be old.
func (r replication) addTo(notes *source.Notes) {
	switch {
	case r.stalled != "" && r.isReplica():
		state := map[string]string{"paused": "replication is paused", "disconnected": "no connection to its primary"}[r.stalled]
		notes.Add(source.Stalled, cmp.Or(r.detail, state))
	case r.stalled != "":
		notes.Add(source.Idle, prose.JoinAll(r.sources))
	case r.isUnread && r.isReadOnly:
		notes.Add(source.ReadOnly, "replication")
	case r.behind > farBehind:
		notes.Add(source.Behind, prose.Duration(r.behind))
	}

	for _, name := range r.idle {
		notes.Add(source.Idle, name)
	}
}

// refuseReplica stops the plan of a restore on a replica. It names the primary, and says what to do if that is dead.
func (t *target) refuseReplica(p *model.Plan, r model.Request, c model.Cluster) {
	address := t.server.sources[0]
	primary := cmp.Or(printed.QuotedName(address, 120), "a primary that its config doesn't name")
	fix := model.Advise("Restore on the primary, with --node. It has to be a host in alsbot's config.")
	if t.part.Container() != "" {
		fix = fix.And(model.Advise("Name its container with --server."))
	}

	for _, name := range c.NodeNames() {
		if name != t.hostRun.host && (name == address || c.Roll.Addresses[name] == address) {
			primary = name
			fix = model.Advise("To restore there, type %s.", commandWith(r, c, model.FlagNode, name, flagServer))
		}
	}

	promote := model.Advise("If the primary is dead for good, promote %s with %s, and try again.", t.hostRun.host, t.server.promotion())
	p.Findings.StopAt(t.hostRun.host, t.server.Name()+" on "+t.hostRun.host+" is a replica of "+primary, fix.And(promote).NeedingOtherWords())
}

// warnOfReplication says what a restore does to the replication of a primary.
func (t *target) warnOfReplication(p *model.Plan, r model.Request) {
	warn := func(subject, text string, fix model.Advice) {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: findingRepeated, Subjects: []string{subject}, Text: text, Fix: fix})
	}

	// A restore after which new rows go astray is incomplete. One beside the live database changes no route of rows.
	warnOfGap := func(subject, text string, fix model.Advice) {
		warn(subject, text, fix)
		if !r.Has(flagBeside) {
			p.Findings[len(p.Findings)-1].Key = findingGap
		}
	}

	names := func(all []string) string {
		return prose.UpToThree(printed.QuotedNames(prose.Unique(slices.Clone(all))))
	}
	state := t.server.replication
	host := t.hostRun.host

	switch {
	case state.isUnread:
		warn("unread", "The replication of "+host+" couldn't be read", model.Advise("Check that it is no replica."))
	case len(state.sources) > 0:
		warn("source", host+" replicates from "+names(state.sources)+", which may not get this restore",
			model.Advise("Check the replication in both directions afterwards."))
	}

	switch {
	case state.logged != "":
		warnOfGap("logged", "Replicas won't follow, because the binary log of "+host+" has only "+printed.QuotedName(state.logged, 120),
			model.Advise("Set them up again afterwards."))
	case len(state.followers) > 0:
		warn("followers", host+" has replicas, and one that filters by database won't follow: "+names(state.followers),
			model.Advise("Check their replication afterwards."))
	case state.group != "":
		warn("group", host+" is a member of a cluster ("+printed.Printable(state.group, 40)+"), so all members get this restore", model.Advice{})
	}

	if r.Has(flagBeside) {
		return
	}

	if all := slices.Concat(state.subscriptions, state.idle); len(all) > 0 {
		warnOfGap("subscriptions", "The subscription "+names(all)+" stays with the old database, and new rows go there",
			model.Advise("To move it, drop it in the old database. Then empty its tables in the restored one, and create it again. "+
				"docs/reference/restores.md has the statements."))
	}

	if len(state.slots) > 0 {
		warnOfGap("slots", "The replication slot "+names(state.slots)+" stays with the old database, so its subscriber gets no new rows",
			model.Advise("Create the subscription again on the subscriber, and drop the old slot."))
	}
}
