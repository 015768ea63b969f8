package builtin

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/jobs/access"
	"alsbot/jobs/reply"
	"alsbot/store"
)

var auditCommand = definition{reply: call.showAudit, effect: model.Read, op: model.Operation{
	Name:    "audit",
	Summary: "show the audit log: who requested, approved or was refused what",
	Listing: model.HelpListing{Topic: model.TopicRuns, Rank: 90, Text: "who requested and approved"},
	Detail: "You need operator access to the run's cluster. " +
		"Without RUN, you get the newest entries of all clusters that you operate.\n" +
		"Some entries belong to no cluster, such as alsbot's starts and snapshots. " +
		"You see them only if you operate every cluster.",
	Example: "audit k3v9t2",
	Params: []model.Param{{Name: "RUN", Kind: model.KindName, Names: model.NamesRun, Optional: true,
		Help: "the ID of a run, as `runs` shows it"}},
}}

const (
	maxAuditSearched = 20_000 // entries that are searched for a list
	maxEntriesOfRun  = 40     // entries of one run that are shown
	maxDetailInList  = 120    // characters of an entry's detail in a list
	maxDetailOfRun   = 400    // characters of an entry's detail among the entries of one run
)

// showAudit answers `audit`: it shows the entries of the named run, or else the newest entries that the person may see.
func (c call) showAudit(ctx context.Context) (reply.Answer, error) {
	scope, err := c.auditScope(ctx)
	if err != nil {
		return reply.Answer{}, err
	}
	if id := c.req.Arg(0); id != "" {
		return c.auditOf(ctx, scope, id)
	}

	var entries []auditlog.Entry
	var head auditlog.Entry
	hasMore := false
	err = c.Store.View(ctx, func(tx store.Tx) (err error) {
		if head, err = auditlog.LastEntry(tx); err != nil {
			return err
		}
		return auditlog.EachEntry(tx, func(entry auditlog.Entry) bool {
			isVisible := scope.shows(c.clusterOf(tx, entry)) || scope.showsGroupRun(tx, entry)
			if isVisible && !entry.OfRenaming() {
				entries = append(entries, entry)
			}
			hasMore = len(entries) == maxRows || head.Seq-entry.Seq >= maxAuditSearched
			return !hasMore
		})
	})
	if err != nil {
		return reply.Answer{}, err
	}

	if len(entries) == 0 && hasMore {
		return reply.Answer{Text: "No recent entry of the audit log is one that you can see. " +
			"To print the whole log, run `alsbot audit export --format jsonl` on the alsbot host."}, nil
	}
	if len(entries) == 0 {
		return reply.Answer{Text: "The audit log has no entries that you can see yet. " +
			"To see which clusters you operate, type `whoami`."}, nil
	}

	text := fmt.Sprintf("Newest entries first. For all of one run, type `audit RUN`. The log's head is `%s`.", head.Head())
	if hasMore {
		text += " To print the whole log, run `alsbot audit export --format jsonl` on the alsbot host."
	}
	return entryTable(entries, maxDetailInList).answer(text), nil
}

// auditOf shows the audit entries of one run, even if retention removed the run's record.
func (h *Handler) auditOf(ctx context.Context, scope auditScope, id string) (reply.Answer, error) {
	var entries []auditlog.Entry
	hasOlder := false
	isVisibleGroupRun := false
	cluster := ""
	err := h.Store.View(ctx, func(tx store.Tx) (err error) {
		if entries, hasOlder, err = auditlog.EntriesOf(tx, id, maxEntriesOfRun); err != nil {
			return err
		}
		for _, entry := range entries {
			cluster = cmp.Or(cluster, h.clusterOf(tx, entry))
			isVisibleGroupRun = isVisibleGroupRun || scope.showsGroupRun(tx, entry)
		}
		return nil
	})
	if err != nil {
		return reply.Answer{}, err
	}

	isVisible := scope.shows(cluster) || isVisibleGroupRun
	if len(entries) == 0 || !isVisible {
		return reply.Answer{}, &model.Refusal{
			Text: fmt.Sprintf("The audit log has no run %s on a cluster that you operate", model.Code(id)),
			Next: model.Advise("To see the last runs, type %s; to see your access, %s", model.Typed("runs"), model.Typed("whoami")),
		}
	}

	text := ""
	if hasOlder {
		text = fmt.Sprintf("The newest %d entries of run %s.", maxEntriesOfRun, id)
	}
	return entryTable(entries, maxDetailOfRun).answer(text), nil
}

// auditScope is what a person may see of the audit log.
type auditScope struct {
	operates    map[string]bool
	operatesAll bool // the person operates every cluster
}

// shows reports whether the person may see the entries about a cluster. cluster is "" for entries that belong to no cluster.
func (s auditScope) shows(cluster string) bool { return s.operates[cluster] || s.operatesAll }

// showsGroupRun reports whether an audit entry belongs to a run on a group of clusters, and the person may see the entries of all those
// clusters. Such an entry names its run, but no cluster.
func (s auditScope) showsGroupRun(tx store.Tx, entry auditlog.Entry) bool {
	if entry.Cluster != "" || entry.Run == "" {
		return false
	}

	r, _, _ := runs.Head(tx, entry.Run) // Without the run's record, only operators of all clusters see the entry.
	for _, member := range r.Members {
		if !s.shows(member.Cluster) {
			return false
		}
	}
	return len(r.Members) > 0
}

// auditScope returns what the person may see of the audit log. It returns an error if they operate no cluster, or not the cluster that
// the call names, or if their rights cannot be looked up.
func (c call) auditScope(ctx context.Context) (auditScope, error) {
	if cluster := c.req.Cluster; cluster != "" {
		return auditScope{operates: map[string]bool{cluster: true}}, c.Rights.RequireRole(ctx, c.By, reply.Operator, cluster)
	}

	operated, err := c.Rights.ClustersWithRole(ctx, c.By, reply.Operator)
	if err != nil {
		return auditScope{}, err
	}

	if members, isGroup := c.Config.Group(c.req.Group); isGroup && c.req.Group != config.GroupAll {
		isOutsideGroup := func(cluster config.Cluster) bool { return !access.Clusters(members).Has(cluster.Name) }
		operated = slices.DeleteFunc(operated, isOutsideGroup)
	}

	scope := auditScope{operates: map[string]bool{}, operatesAll: len(operated) == len(c.Config.Clusters)}
	for _, cluster := range operated {
		scope.operates[cluster.Name] = true
	}

	if len(scope.operates) == 0 && len(c.Config.Clusters) > 0 {
		return scope, access.MissingRole(reply.Operator, c.req.Group)
	}
	return scope, nil
}

// clusterOf returns the present name of an entry's cluster, which may have been renamed since. An entry that an earlier version of
// alsbot wrote names only its run, so the run's record gives the cluster.
func (h *Handler) clusterOf(tx store.Tx, entry auditlog.Entry) string {
	if cluster, ok := h.Config.Cluster(entry.Cluster); ok {
		return cluster.Name
	}
	if entry.Cluster != "" || entry.Run == "" {
		return entry.Cluster
	}
	r, _, _ := runs.Get(tx, entry.Run) // Without the run's record, only operators of all clusters see the entry.
	return r.Request.Cluster
}

// entryTable returns a table with a row for each audit entry. A detail of more than maxDetail characters is cut.
func entryTable(entries []auditlog.Entry, maxDetail int) *table {
	t := newTable("ENTRY", "AT", "BY", "WHAT", "RUN", "DETAIL")
	for _, entry := range entries {
		detail := reply.OneLine(entry.Detail)
		if runes := []rune(detail); len(runes) > maxDetail {
			detail = string(runes[:maxDetail-1]) + "…"
		}
		t.row(strconv.FormatUint(entry.Seq, 10), entry.At.UTC().Format(reply.TimeLayout), reply.OneLine(entry.By.Name()),
			strings.ReplaceAll(entry.Action, "_", " "), entry.Run, detail)
	}
	return t
}
