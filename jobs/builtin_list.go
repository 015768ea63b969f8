package jobs

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"alsbot/als"
	"alsbot/als/kato"
	"alsbot/als/when"
	"alsbot/jobs/reply"
	"alsbot/runs"
	"alsbot/store"
)

var runsCommand = builtin{reply: call.listRuns, effect: als.Read, op: als.Operation{
	Name:    "runs",
	Also:    "failed failures errors jobs",
	Summary: "list the last runs, or only some of them",
	Listing: als.Listing{Topic: als.TopicRuns, Rank: 10, Text: "list the last runs"},
	Detail:  "`failed` has runs with an unknown or unconfirmed outcome too, and none that somebody mistyped.",
	Example: "runs failed --by schedules --since Monday @prod",
	Params: []als.Param{{Name: "STATE", Kind: als.KindName, Optional: true, Help: "only runs in this state, such as failed or waiting",
		OneOf: RunStates}},
	Flags: []als.Flag{
		{Name: "by", Label: "Requested by", Kind: als.KindPerson, Help: "a person, `me`, `schedules`, or the name of one"},
		{Name: "since", Kind: als.KindTime, Help: `requested, running or ended since then: "yesterday", "Monday", "2h"`},
	},
}}

// RunStates are the words by which people choose runs.
var RunStates = []string{"failed", "running", "waiting", "succeeded", "unconfirmed", "lost", "cancelled", "rejected", "expired", "void"}

// searchedMost is how many runs a list passes over: Slack waits three seconds for it.
const searchedMost = 5000

// RunList is what a search has found, the newest first.
type RunList struct {
	Runs  []runs.Run
	Since time.Time // as it was asked for
	Cut   time.Time // runs before it weren't searched
}

// FindRuns returns up to n of the runs that a request for `runs` chooses, for the alsbot host: it sees all, and can wait.
func (b *builtins) FindRuns(ctx context.Context, by runs.Principal, req als.Request, n int) (RunList, error) {
	if _, err := als.Parse(als.Command(als.Request{Operation: req.Operation, Args: req.Args}), Operations); err != nil {
		return RunList{}, err
	}
	return call{b, reply.Ask{By: by}, req}.findRuns(ctx, runs.Get, func(string) bool { return true }, n, math.MaxInt)
}

func (c call) findRuns(ctx context.Context, read runs.Reader, shows func(cluster string) bool, n, most int) (found RunList, err error) {
	if c.req.Flag("since") != "" {
		in, named := c.cfg.Cluster(c.req.Cluster)
		if !named && len(c.cfg.Clusters) > 0 {
			in = c.cfg.Clusters[0]
		}
		if found.Since, err = timeOf(c.req, "since", when.Since, in.Now()); err != nil {
			return found, err
		}
	}
	err = c.st.View(ctx, func(tx store.Tx) error {
		return runs.LatestSince(tx, c.req.Cluster, found.Since, read, func(r runs.Run) bool {
			if shows(r.Request.Cluster) && inState(r, c.req.Arg(0)) && c.requestedBy(r.By) {
				found.Runs = append(found.Runs, r)
			} else if most--; most == 0 {
				found.Cut = r.Asked
			}
			return len(found.Runs) < n && most > 0
		})
	})
	return found, err
}

func inState(r runs.Run, word string) bool {
	switch word {
	case "failed":
		return r.State == runs.Failed && !r.Mistyped() || r.State == runs.Lost || r.State == runs.Unconfirmed
	case "waiting":
		return !r.State.Final() && r.State != runs.Running
	}
	return word == "" || word == string(r.State)
}

func (c call) requestedBy(p runs.Principal) bool {
	switch name := c.req.Flag("by"); name {
	case "schedules":
		return p.Source == runs.FromSchedule
	case "me":
		return c.rights.samePerson(p, c.By)
	default:
		return name == "" || name == p.ID || name == c.rights.account(p).ID || strings.EqualFold(name, p.Handle)
	}
}

func (c call) listRuns(ctx context.Context) (reply.Answer, error) {
	seen, err := c.rights.visible(ctx, c.By, c.req.Cluster)
	if err != nil {
		return reply.Answer{}, err
	}
	shows := func(cluster string) bool { return c.rights.shows(seen, cluster) }
	found, err := c.findRuns(ctx, runs.Head, shows, listed, searchedMost)
	if err != nil {
		return reply.Answer{}, err
	}
	var says string
	switch chosen := len(c.req.Args)+len(c.req.Flags) > 0; {
	case len(found.Runs) == 0 && !found.Cut.IsZero():
		says = "No recent run matches."
	case chosen && len(found.Runs) == listed:
		says = fmt.Sprintf("The last %d that match.", listed)
	case chosen && len(found.Runs) == 0:
		says = "No run matches."
	case chosen:
		says = "Found " + als.Count(len(found.Runs), "run") + "."
	case len(found.Runs) == 0:
		says = "There are no runs on " + c.scope(seen, c.req.Cluster) + " yet. To see what alsbot can do, type `help`."
	default:
		err = c.st.View(ctx, func(tx store.Tx) error {
			all, err := c.tally(tx, seen, shows)
			says = all.String()
			return err
		})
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
	return t.answer(says + " To see one, type `run ID`; for its output, `output ID`."), errors.Join(err, unread)
}

// causeMost is how many characters of a failure's cause a list shows. A cause may begin with a long path.
const causeMost = 250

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
			whole, _, err := c.ledger.Load(ctx, r.ID) // a list has only the heads of runs
			if err != nil {
				return t, err
			}
			cause, _, _ = strings.Cut(whole.Why(), ". ")
		}
		row := []string{r.ID, c.stateOf(r), ago(r.Asked), r.By.Name(), r.Text, kato.Printable(strings.TrimSuffix(cause, "."), causeMost)}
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
	case r.Mistyped():
		return "not started"
	}
	return strings.ReplaceAll(string(r.State), "_", " ")
}
