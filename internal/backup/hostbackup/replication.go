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

// replication is what the scripts' function `replication` printed about a server, and about one of its databases.
type replication struct {
	isUnread, isReadOnly bool
	// sources contains the hosts from which the server gets its data. A host is "" if it is unknown.
	sources []string
	// stalled is "paused" if the server doesn't apply that data, and "disconnected" if it gets none. detail is the server's error.
	stalled, detail string
	behind          time.Duration
	// followers contains the replicas that read the binary log. logged names the only databases in that log, if the log is filtered.
	followers []string
	logged    string
	group     string // group names the kind of cluster whose member the server is.
	// These are the database's subscriptions that receive data, those that are enabled and don't, and its replication slots.
	subscriptions, idle, slots []string
}

// read adds one KEY=VALUE line of a script's output to the replication state. It ignores a key that isn't about replication.
func (r *replication) read(key, value string) {
	switch key {
	case "replication": // The script prints this key only if it couldn't read the state.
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
		const maxSeconds = 1 << 32 // This keeps an absurd number from overflowing a Duration.
		seconds := min(prose.ParseBytes(value), maxSeconds)
		r.behind = max(r.behind, time.Duration(seconds)*time.Second)
	case "follower": // The value is HOST:PORT.
		endOfHost := max(strings.LastIndexByte(value, ':'), 0)
		r.followers = append(r.followers, value[:endOfHost])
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

// stallDescriptions contains the words for each value of replication.stalled.
var stallDescriptions = map[string]string{"paused": "replication is paused", "disconnected": "no connection to its primary"}

// farBehind is the lag from which a backup says that its data is older than its time.
const farBehind = time.Hour

// addTo adds notes to a new dump if the state of replication means that its data may be old. Examples are a replica that gets no data,
// a replica that is far behind, and a subscription that delivers nothing.
func (r replication) addTo(notes *source.Notes) {
	switch {
	case r.stalled != "" && r.isReplica():
		notes.Add(source.Stalled, cmp.Or(r.detail, stallDescriptions[r.stalled]))
	// The server also takes writes of its own, so this is less serious.
	case r.stalled != "":
		notes.Add(source.Idle, prose.JoinAll(r.sources))
	// The server may be a replica, but its state couldn't be read.
	case r.isUnread && r.isReadOnly:
		notes.Add(source.ReadOnly, "replication")
	case r.behind > farBehind:
		notes.Add(source.Behind, prose.Duration(r.behind))
	}

	for _, name := range r.idle {
		notes.Add(source.Idle, name)
	}
}

// These are how many characters a message shows of a host or database, and of a kind of cluster, that a server reported.
const (
	maxReportedName  = 120
	maxReportedGroup = 40
)

// refuseReplica stops the plan of a restore on a replica. It names the primary, and says what to do if the primary is dead.
func (t *target) refuseReplica(p *model.Plan, r model.Request, c model.Cluster) {
	address := t.server.sources[0]
	primary := cmp.Or(printed.QuotedName(address, maxReportedName), "a primary that its config doesn't name")
	fix := model.Advise("Restore on the primary, with --node. It has to be a host in alsbot's config.")
	if t.part.Container() != "" {
		fix = fix.And(model.Advise("Name its container with --server."))
	}

	for _, name := range c.NodeNames() {
		hasAddress := name == address || c.Roll.Addresses[name] == address
		if hasAddress && name != t.hostRun.host {
			primary = name
			fix = model.Advise("To restore there, type %s.", withExtraFlag(r, c, model.FlagNode, name, flagServer))
		}
	}

	promote := model.Advise("If the primary is dead for good, promote %s with %s, and try again.", t.hostRun.host, t.server.promotion())
	p.Findings.StopAt(t.hostRun.host, t.server.Name()+" on "+t.hostRun.host+" is a replica of "+primary,
		fix.And(promote).NeedingOtherWords())
}

// warnOfReplication adds warnings about what a restore does to the replication of a server that takes writes.
func (t *target) warnOfReplication(p *model.Plan, r model.Request) {
	warn := func(subject, text string, fix model.Advice) {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: findingRepeated, Subjects: []string{subject}, Text: text, Fix: fix})
	}

	// A restore after which new rows go astray is incomplete. A restore beside the live database doesn't change where rows go.
	warnOfGap := func(subject, text string, fix model.Advice) {
		warn(subject, text, fix)
		if !r.Has(flagBeside) {
			p.Findings[len(p.Findings)-1].Key = findingGap
		}
	}

	listNames := func(names []string) string {
		return prose.UpToThree(printed.QuotedNames(prose.Unique(slices.Clone(names))))
	}
	state := t.server.replication
	host := t.hostRun.host

	switch {
	case state.isUnread:
		warn("unread", "The replication of "+host+" couldn't be read", model.Advise("Check that it is no replica."))
	case len(state.sources) > 0:
		warn("source", host+" replicates from "+listNames(state.sources)+", which may not get this restore",
			model.Advise("Check the replication in both directions afterwards."))
	}

	switch {
	// The binary log is filtered, and contains only these databases.
	case state.logged != "":
		logged := printed.QuotedName(state.logged, maxReportedName)
		warnOfGap("logged", "Replicas won't follow, because the binary log of "+host+" has only "+logged,
			model.Advise("Set them up again afterwards."))
	case len(state.followers) > 0:
		warn("followers", host+" has replicas, and one that filters by database won't follow: "+listNames(state.followers),
			model.Advise("Check their replication afterwards."))
	case state.group != "":
		group := printed.Printable(state.group, maxReportedGroup)
		warn("group", host+" is a member of a cluster ("+group+"), so all members get this restore", model.Advice{})
	}

	if r.Has(flagBeside) {
		return
	}

	if subscriptions := slices.Concat(state.subscriptions, state.idle); len(subscriptions) > 0 {
		warnOfGap("subscriptions", "The subscription "+listNames(subscriptions)+" stays with the old database, and new rows go there",
			model.Advise("To move it, drop it in the old database. Then empty its tables in the restored one, and create it again. "+
				"docs/reference/restores.md has the statements."))
	}

	if len(state.slots) > 0 {
		warnOfGap("slots", "The replication slot "+listNames(state.slots)+" stays with the old database, so its subscriber gets no new rows",
			model.Advise("Create the subscription again on the subscriber, and drop the old slot."))
	}
}
