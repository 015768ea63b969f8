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
	maxAuditSearched = 20_000 // entries that are looked through for a list
	maxEntriesOfRun  = 40     // entries of one run that are shown
	detailListed     = 120    // characters of an entry's detail in a list
	detailOfRun      = 400
)

func (c call) showAudit(ctx context.Context) (reply.Answer, error) {
	seen, err := c.auditScope(ctx)
	if err != nil {
		return reply.Answer{}, err
	}
	if id := c.req.Arg(0); id != "" {
		return c.auditOf(ctx, seen, id)
	}

	var list []auditlog.Entry
	var head auditlog.Entry
	more := false
	err = c.Store.View(ctx, func(tx store.Tx) (err error) {
		if head, err = auditlog.LastEntry(tx); err != nil {
			return err
		}
		return auditlog.EachEntry(tx, func(en auditlog.Entry) bool {
			if (seen.shows(c.clusterOf(tx, en)) || seen.showsGroupRun(tx, en)) && !en.OfRenaming() {
				list = append(list, en)
			}
			more = len(list) == maxRows || head.Seq-en.Seq >= maxAuditSearched
			return !more
		})
	})
	if err != nil {
		return reply.Answer{}, err
	}
	if len(list) == 0 && more {
		return reply.Answer{Text: "No recent entry of the audit log is one that you can see. " +
			"To print the whole log, run `alsbot audit export --format jsonl` on the alsbot host."}, nil
	}
	if len(list) == 0 {
		return reply.Answer{Text: "The audit log has no entries that you can see yet. " +
			"To see which clusters you operate, type `whoami`."}, nil
	}

	text := fmt.Sprintf("Newest entries first. For all of one run, type `audit RUN`. The log's head is `%s`.", head.Head())
	if more {
		text += " To print the whole log, run `alsbot audit export --format jsonl` on the alsbot host."
	}
	return entryTable(list, detailListed).answer(text), nil
}

// auditOf shows the entries of one run, also of one that retention has removed.
func (h *Handler) auditOf(ctx context.Context, seen auditScope, id string) (reply.Answer, error) {
	var list []auditlog.Entry
	older := false
	ofGroup := false
	cluster := ""
	err := h.Store.View(ctx, func(tx store.Tx) (err error) {
		list, older, err = auditlog.EntriesOf(tx, id, maxEntriesOfRun)
		for _, en := range list {
			cluster = cmp.Or(cluster, h.clusterOf(tx, en))
			ofGroup = ofGroup || seen.showsGroupRun(tx, en)
		}
		return err
	})
	if err != nil {
		return reply.Answer{}, err
	}

	if len(list) == 0 || !seen.shows(cluster) && !ofGroup {
		return reply.Answer{}, &model.Refusal{
			Text: fmt.Sprintf("The audit log has no run %s on a cluster that you operate", model.Code(id)),
			Next: model.Advise("To see the last runs, type %s; to see your access, %s", model.Typed("runs"), model.Typed("whoami")),
		}
	}

	text := ""
	if older {
		text = fmt.Sprintf("The newest %d entries of run %s.", maxEntriesOfRun, id)
	}
	return entryTable(list, detailOfRun).answer(text), nil
}

// auditScope is what a person may see of the audit log.
type auditScope struct {
	operates map[string]bool
	all      bool // the person operates every cluster
}

// shows reports whether an entry about a cluster, "" for none, is shown.
func (s auditScope) shows(cluster string) bool { return s.operates[cluster] || s.all }

// showsGroupRun reports whether an entry belongs to a run on a group, all of whose members are shown.
func (s auditScope) showsGroupRun(tx store.Tx, en auditlog.Entry) bool {
	if en.Cluster != "" || en.Run == "" {
		return false
	}
	r, _, _ := runs.Head(tx, en.Run) // Without the run's record, only operators of all clusters see the entry.
	return len(r.Members) > 0 && !slices.ContainsFunc(r.Members, func(m runs.Member) bool { return !s.shows(m.Cluster) })
}

// auditScope refuses a person who operates no cluster, or not the one that
// they name, or whose rights cannot be looked up.
func (c call) auditScope(ctx context.Context) (auditScope, error) {
	if only := c.req.Cluster; only != "" {
		return auditScope{operates: map[string]bool{only: true}}, c.Rights.RequireRole(ctx, c.By, reply.Operator, only)
	}

	operated, err := c.Rights.ClustersWithRole(ctx, c.By, reply.Operator)
	if err != nil {
		return auditScope{}, err
	}

	if members, isGroup := c.Config.Group(c.req.Group); isGroup && c.req.Group != config.GroupAll {
		operated = slices.DeleteFunc(operated, func(cl config.Cluster) bool { return !access.Clusters(members).Has(cl.Name) })
	}

	s := auditScope{operates: map[string]bool{}, all: len(operated) == len(c.Config.Clusters)}
	for _, cl := range operated {
		s.operates[cl.Name] = true
	}

	if len(s.operates) == 0 && len(c.Config.Clusters) > 0 {
		return s, access.MissingRole(reply.Operator, c.req.Group)
	}
	return s, nil
}

// clusterOf returns the cluster of an entry, which may have got another name since. An entry of an
// earlier version names only its run.
func (h *Handler) clusterOf(tx store.Tx, en auditlog.Entry) string {
	if c, ok := h.Config.Cluster(en.Cluster); ok {
		return c.Name
	}
	if en.Cluster != "" || en.Run == "" {
		return en.Cluster
	}
	r, _, _ := runs.Get(tx, en.Run) // Without the run's record, only operators of all clusters see the entry.
	return r.Request.Cluster
}

func entryTable(list []auditlog.Entry, detail int) *table {
	t := newTable("ENTRY", "AT", "BY", "WHAT", "RUN", "DETAIL")
	for _, en := range list {
		text := reply.OneLine(en.Detail)
		if r := []rune(text); len(r) > detail {
			text = string(r[:detail-1]) + "…"
		}
		t.row(strconv.FormatUint(en.Seq, 10), en.At.UTC().Format(reply.TimeLayout), reply.OneLine(en.By.Name()),
			strings.ReplaceAll(en.Action, "_", " "), en.Run, text)
	}
	return t
}
