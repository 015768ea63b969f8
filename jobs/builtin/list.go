package builtin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/when"
	"alsbot/jobs/access"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// tally counts the runs that need attention. It covers all records, not only the rows that a list shows.
type tally struct{ running, waiting, lost, failed, unconfirmed int }

// notable is what a tally is made of. It is the same for everybody.
type notable struct {
	ids   []string   // the open runs, and those that have failed since yesterday
	heads []runs.Run // those of ids that can be read
}

func (c call) readNotable(ctx context.Context) (n notable, err error) {
	err = c.Store.View(ctx, func(tx store.Tx) error {
		open, unread := runs.Active(tx)
		ended, unknown := runs.FailedSince(tx, time.Now().Add(-24*time.Hour))
		err := errors.Join(unread, unknown)
		n = notable{ids: slices.Concat(open, ended)}

		for _, id := range n.ids {
			r, ok, bad := runs.Head(tx, id)
			err = errors.Join(err, bad)
			if ok {
				n.heads = append(n.heads, r)
			}
		}

		return err
	})

	return n, err
}

// tally counts the runs of the clusters that a person sees; shows says which runs those are.
func (c call) tally(ctx context.Context, seen access.Clusters, shows func(runs.Run) bool) (t tally, err error) {
	all, unread := c.notables.get("", func() (notable, error) { return c.readNotable(ctx) })
	chosen := c.filter()
	for _, r := range all.heads {
		switch {
		case !shows(r) || !chosen(r) || countedByMember(r, all.ids):
		case r.State == runs.Running:
			t.running++
		case !r.State.Final():
			t.waiting++
		case r.State == runs.Unconfirmed:
			t.unconfirmed++
		case countsAsFailed(r):
			t.failed++
		}
	}

	err = c.Store.View(ctx, func(tx store.Tx) (err error) {
		for _, in := range seen {
			lost, bad := runs.LostOn(tx, in.Name)
			t.lost += len(lost)
			err = errors.Join(err, bad)
		}
		return err
	})

	return t, errors.Join(unread, err)
}

// countsAsFailed reports whether a run has failed at real work. A plan that wouldn't start and a mistyped command have tried nothing.
func countsAsFailed(r runs.Run) bool {
	return r.State == runs.Failed && !r.Request.Dry && !r.Mistyped()
}

// String says how many runs go on or wait, and how many have failed since yesterday.
func (t tally) String() string {
	var says []string
	for _, count := range []struct {
		n    int
		what string
	}{
		{t.running, "running"}, {t.waiting, "waiting"}, {t.lost, "with an unknown outcome"},
		{t.unconfirmed, "not confirmed since yesterday"}, {t.failed, "failed since yesterday"},
	} {
		if count.n > 0 {
			says = append(says, fmt.Sprintf("%d %s", count.n, count.what))
		}
	}

	if len(says) == 0 {
		return "Nothing is running, and nothing has failed since yesterday."
	}
	return strings.Join(says, ", ") + "."
}

var runsCommand = definition{reply: call.listRuns, effect: model.Read, op: model.Operation{
	Name:    "runs",
	Also:    "failed failures errors jobs",
	Summary: "list the most recent runs",
	Listing: model.HelpListing{Topic: model.TopicRuns, Rank: 10, Text: "list the last runs"},
	Detail: "`failed` includes runs whose outcome is unknown or not confirmed. " +
		"It leaves out runs that failed only because of a typing mistake.",
	Example: "runs failed --by schedules --since Monday @prod",
	Params: []model.Param{{Name: "STATE", Kind: model.KindName, Optional: true, Help: "only runs in this state, such as failed or waiting",
		OneOf: RunStates}},
	Flags: []model.Flag{
		{Name: "by", Label: "Requested by", Kind: model.KindPerson,
			Help: "only runs requested by a person, `me`, `schedules`, or the schedule with this name"},
		{Name: "since", Kind: model.KindTime, Help: `only runs that were active since this time: "yesterday", "Monday", "2h"`},
	},
}}

// RunStates are the words by which people filter runs.
var RunStates = []string{"failed", "running", "waiting", "succeeded", "unconfirmed", "lost", "cancelled", "rejected", "expired", "void"}

// maxSearched is how many runs that don't match a list skips at most, because Slack waits only three seconds for the answer.
const maxSearched = 5000

// RunList is what a search has found, the newest first.
type RunList struct {
	Runs  []runs.Run
	Since time.Time // the time that --since names
	Cut   time.Time // runs before this time weren't searched
}

// FindRuns returns up to n runs that match a request for `runs`. It serves the alsbot host, so it checks no access and searches all
// runs.
func (h *Handler) FindRuns(ctx context.Context, by runs.Principal, req model.Request, n int) (RunList, error) {
	if _, err := grammar.Parse(model.Request{Operation: req.Operation, Args: req.Args}.Command(), Operations); err != nil {
		return RunList{}, err
	}
	if _, isGroup := h.Config.Group(req.Cluster); isGroup {
		req.Group = req.Cluster
		req.Cluster = ""
	}
	return call{h, reply.Ask{By: by}, req}.findRuns(ctx, runs.Get, func(runs.Run) bool { return true }, n, math.MaxInt)
}

// findRuns returns the newest n runs that match the call and that shows accepts. most limits how many others it skips.
func (c call) findRuns(ctx context.Context, read runs.Reader, shows func(runs.Run) bool, n, most int) (found RunList, err error) {
	if c.req.Flag("since") != "" {
		in, named := c.Config.Cluster(c.req.Cluster)
		if members, isGroup := c.Config.Group(c.req.Group); isGroup {
			in = members[0]
		} else if !named && len(c.Config.Clusters) > 0 {
			in = c.Config.Clusters[0]
		}
		if found.Since, err = policy.FlagTime(c.req, "since", when.Since, in.Now()); err != nil {
			return found, err
		}
	}

	chosen := c.filter()
	matches := func(r runs.Run) bool { return chosen(r) && shows(r) && inState(r, c.req.Arg(0)) && c.requestedBy(r.By) }
	err = c.Store.View(ctx, func(tx store.Tx) error {
		err := runs.LatestSince(tx, c.req.Cluster, found.Since, read, func(r runs.Run) bool {
			if matches(r) {
				found.Runs = append(found.Runs, r)
			} else {
				most--
				if most == 0 {
					found.Cut = r.Asked
				}
			}
			return len(found.Runs) < n && most > 0
		})
		if err == nil && c.req.Cluster != "" {
			found.Runs, err = withGroupRuns(tx, found, read, matches, n, maxSearched)
		}

		return err
	})

	return found, err
}

// inState reports whether a run matches one of RunStates. Every run matches "".
func inState(r runs.Run, word string) bool {
	switch word {
	case "failed":
		if slices.ContainsFunc(r.Members, func(m runs.Member) bool { return inState(runs.Run{State: m.State}, word) }) {
			return false // The list has the member's run that has stopped this sequence.
		}
		return r.State == runs.Failed && !r.Mistyped() || r.State == runs.Lost || r.State == runs.Unconfirmed
	case "waiting":
		return !r.State.Final() && r.State != runs.Running
	}
	return word == "" || word == string(r.State)
}

// requestedBy reports whether a requester matches the call's --by. Without that flag, everybody matches.
func (c call) requestedBy(p runs.Principal) bool {
	switch name := c.req.Flag("by"); name {
	case "schedules":
		return p.Source == runs.FromSchedule
	case "me":
		return c.Rights.SamePerson(p, c.By)
	default:
		return name == "" || name == p.ID || name == c.Rights.Account(p).ID || strings.EqualFold(name, p.Handle)
	}
}

func (c call) listRuns(ctx context.Context) (reply.Answer, error) {
	seen, err := c.clusters(ctx)
	visible, unknown := c.Rights.Visible(ctx, c.By, access.AllClusters) // A run on a group may have members outside the filter.
	if err != nil || unknown != nil && c.req.Cluster == "" {
		return reply.Answer{}, cmp.Or(err, unknown)
	}

	if unknown != nil { // Another cluster's failed lookup doesn't hide the runs of this one.
		visible = seen
	}

	shows := func(r runs.Run) bool { return c.Rights.ShowsRun(visible, r) }
	found, err := c.findRuns(ctx, runs.Head, shows, maxRows, maxSearched)
	if err != nil {
		return reply.Answer{}, err
	}

	var says string
	switch chosen := len(c.req.Args)+len(c.req.Flags) > 0; {
	case len(found.Runs) == 0 && !found.Cut.IsZero():
		says = "No recent run matches."
	case chosen && len(found.Runs) == maxRows:
		says = fmt.Sprintf("The last %d that match.", maxRows)
	case chosen && len(found.Runs) == 0:
		says = "No run matches."
	case chosen:
		says = "Found " + prose.Count(len(found.Runs), "run") + "."
	case len(found.Runs) == 0:
		says = "There are no runs on " + c.scope(seen) + " yet. To see what alsbot can do, type `help`."
	default:
		var all tally
		all, err = c.tally(ctx, seen, shows)
		says = all.String()
	}

	if !found.Since.IsZero() {
		says += " Since " + when.Full(found.Since) + "."
	}
	if !found.Cut.IsZero() {
		says += " For runs before " + when.Full(found.Cut) + ", name a cluster or use `alsbot runs` on the alsbot host."
	}

	if len(found.Runs) == 0 {
		return reply.Answer{Text: says}, err
	}

	t, unread := c.runTable(ctx, found.Runs)
	ans := t.answer(says + " " + seeOneRun)
	if c.By.Source == runs.FromSlack {
		ans.Screen = append(runScreen(says, found.Runs, ans.Table), model.Line{Text: seeOneRun})
	}

	return ans, errors.Join(err, unread)
}

const seeOneRun = "To see one, type `run ID`; for its output, `output ID`."

// runScreen returns the rows of runTable for a phone. Each begins with the outcome and the command.
func runScreen(headline string, list []runs.Run, table [][]string) []model.Line {
	screen := []model.Line{{Text: headline}}
	for i, r := range list {
		const state, requested, by, cause = 1, 2, 3, 5
		cells := table[1+i]
		facts := []string{cells[state], cells[by], cells[requested], model.Code(r.ID)}
		if len(cells) > cause && cells[cause] != "" {
			facts[0] += ": " + cells[cause]
		}
		// The icon is part of the head, because a row's own icon would also stand before the headline.
		screen = append(screen, model.Line{Head: runview.Of(r).Icon + " " + r.Brief(), Text: strings.Join(facts, " · ")})
	}

	return screen
}

// maxCauseLength is how many characters of a failure's cause a list shows. A cause may begin with a long path.
const maxCauseLength = 250

// runTable lists runs. If one of them has failed, a last column has the first sentence of each cause.
func (c call) runTable(ctx context.Context, list []runs.Run) (*table, error) {
	failed := func(r runs.Run) bool { return inState(r, "failed") }
	heads := []string{"RUN", "STATE", "REQUESTED", "BY", "COMMAND"}
	if slices.ContainsFunc(list, failed) {
		heads = append(heads, "CAUSE")
	}

	t := newTable(heads...)
	for _, r := range list {
		cause := ""
		if failed(r) {
			cause = r.Why()
		}

		if failed(r) && cause == "" { // The head of a large run lacks the cause.
			whole, _, err := c.Ledger.Load(ctx, r.ID)
			if err != nil {
				return t, err
			}
			cause = whole.Why()
		}

		cause, _, _ = strings.Cut(cause, ". ")
		row := []string{r.ID, c.stateOf(r), ago(r.Asked), r.By.Name(), r.Text,
			printed.Printable(strings.TrimSuffix(cause, "."), maxCauseLength)}
		t.row(row[:len(heads)]...)
	}

	return t, nil
}

// stateOf returns a run's state in words. On the command line, programs read its name.
func (c call) stateOf(r runs.Run) string {
	switch {
	case r.State == runs.Lost && r.Settled == nil:
		return "lost, not acknowledged"
	case c.By.Source != runs.FromSlack:
		return string(r.State)
	}
	return runview.Of(r).State
}
