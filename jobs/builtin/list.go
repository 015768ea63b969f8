package builtin

import (
	"context"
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

// notable contains the runs that a tally is made of. It is the same for everybody.
type notable struct {
	ids   []string   // the open runs, and those that failed since yesterday
	heads []runs.Run // the heads of those runs in ids that have a record
}

// readNotable reads the open runs, and the runs that failed in the last 24 hours.
func (c call) readNotable(ctx context.Context) (result notable, err error) {
	err = c.Store.View(ctx, func(tx store.Tx) error {
		open, err := runs.Active(tx)
		if err != nil {
			return err
		}
		failed, err := runs.FailedSince(tx, time.Now().Add(-24*time.Hour))
		if err != nil {
			return err
		}

		result = notable{ids: slices.Concat(open, failed)}
		for _, id := range result.ids {
			r, exists, err := runs.Head(tx, id)
			if err != nil {
				return err
			}
			if exists {
				result.heads = append(result.heads, r)
			}
		}
		return nil
	})

	return result, err
}

// tally counts the running, waiting and recently failed runs on the cluster or group that `runs` names, for the headline of its answer.
// maySee reports whether the person may see a run. Lost runs, whose outcome is unknown, are counted on the given clusters.
func (c call) tally(ctx context.Context, clusters access.Clusters, maySee func(runs.Run) bool) (counts tally, err error) {
	notables, err := c.notables.get("", func() (notable, error) { return c.readNotable(ctx) })
	if err != nil {
		return tally{}, err
	}

	isMeant := c.filter()
	for _, r := range notables.heads {
		// A run on a group isn't counted if the run on one of its clusters already is.
		if !maySee(r) || !isMeant(r) || countedByMember(r, notables.ids) {
			continue
		}
		switch {
		case r.State == runs.Running:
			counts.running++
		case !r.State.Final():
			counts.waiting++
		case r.State == runs.Unconfirmed:
			counts.unconfirmed++
		case countsAsFailed(r):
			counts.failed++
		}
	}

	err = c.Store.View(ctx, func(tx store.Tx) error {
		for _, cluster := range clusters {
			lost, err := runs.LostOn(tx, cluster.Name)
			if err != nil {
				return err
			}
			counts.lost += len(lost)
		}
		return nil
	})
	return counts, err
}

// countsAsFailed reports whether a run failed at real work. A dry run and a mistyped command tried nothing.
func countsAsFailed(r runs.Run) bool {
	return r.State == runs.Failed && !r.Request.Dry && !r.Mistyped()
}

// String says how many runs are running or waiting, and how many failed since yesterday.
func (t tally) String() string {
	counts := []struct {
		n    int
		what string
	}{
		{t.running, "running"}, {t.waiting, "waiting"}, {t.lost, "with an unknown outcome"},
		{t.unconfirmed, "not confirmed since yesterday"}, {t.failed, "failed since yesterday"},
	}

	var parts []string
	for _, count := range counts {
		if count.n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", count.n, count.what))
		}
	}

	if len(parts) == 0 {
		return "Nothing is running, and nothing has failed since yesterday."
	}
	return strings.Join(parts, ", ") + "."
}

var runsCommand = definition{reply: call.listRuns, effect: model.Read, op: model.Operation{
	Name:    "runs",
	Also:    "failed failures errors jobs",
	Summary: "list the most recent runs, the changes first",
	Listing: model.HelpListing{Topic: model.TopicRuns, Rank: 10, Text: "list the last runs"},
	Detail: "Without a filter, the last reads and routine backups follow the changes. A filtered list has the newest run first.\n" +
		"`failed` includes runs whose outcome is unknown or not confirmed. " +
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

// maxSearched is how many runs that don't match a search it skips at most, because Slack waits only three seconds for the answer.
const maxSearched = 5000

// RunList is the result of a search for runs. The newest run comes first, unless the list leads with changes.
type RunList struct {
	Runs    []runs.Run
	Changes int       // how many changes lead the list
	Since   time.Time // the time that --since names
	Cut     time.Time // runs before this time weren't searched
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
	c := call{h, reply.Ask{By: by}, req}
	maySeeAll := func(runs.Run) bool { return true }
	if !req.Has(FlagChangesFirst) {
		return c.findRuns(ctx, runs.Get, maySeeAll, n, math.MaxInt)
	}

	list, err := c.findChangesFirst(ctx, maySeeAll, n)
	if err != nil {
		return list, err
	}
	for i, head := range list.Runs {
		if list.Runs[i], _, err = h.Ledger.Load(ctx, head.ID); err != nil {
			return list, err
		}
	}
	return list, nil
}

// findRuns returns the newest runs that match the filters of a `runs` command and for which maySee is true, at most limit of them. It gives
// up after it has skipped maxSkipped other runs. read decides whether whole runs are read, or only the few fields that lists show.
func (c call) findRuns(ctx context.Context, read runs.Reader, maySee func(runs.Run) bool, limit, maxSkipped int) (list RunList, err error) {
	if list.Since, err = c.sinceFlag(); err != nil {
		return list, err
	}

	isMeant := c.filter()
	matches := func(r runs.Run) bool {
		return isMeant(r) && maySee(r) && inState(r, c.req.Arg(0)) && c.requestedBy(r.By)
	}
	skipped := 0
	err = c.Store.View(ctx, func(tx store.Tx) error {
		err := runs.LatestSince(tx, c.req.Cluster, list.Since, read, func(r runs.Run) bool {
			if matches(r) {
				list.Runs = append(list.Runs, r)
			} else {
				skipped++
				if skipped == maxSkipped {
					// The answer says that runs before this time weren't searched.
					list.Cut = r.Asked
				}
			}
			return len(list.Runs) < limit && skipped < maxSkipped
		})
		if err != nil || c.req.Cluster == "" {
			return err
		}

		// One cluster's index lacks the runs on its groups.
		list.Runs, err = withGroupRuns(tx, list, read, matches, limit, maxSearched)
		return err
	})

	return list, err
}

// sinceFlag returns the time that --since names, or the zero time. It uses the time zone of the named cluster, of the first member of
// the named group, or else of the first cluster in the config.
func (c call) sinceFlag() (time.Time, error) {
	if c.req.Flag("since") == "" {
		return time.Time{}, nil
	}

	cluster, isNamed := c.Config.Cluster(c.req.Cluster)
	if members, isGroup := c.Config.Group(c.req.Group); isGroup {
		cluster = members[0]
	} else if !isNamed && len(c.Config.Clusters) > 0 {
		cluster = c.Config.Clusters[0]
	}
	return policy.FlagTime(c.req, "since", when.Since, cluster.Now())
}

// inState reports whether a run matches the word by which a person filters `runs`, such as "failed". Every run matches "".
func inState(r runs.Run, word string) bool {
	switch word {
	case "failed":
		for _, member := range r.Members {
			if isFailure(runs.Run{State: member.State}) {
				return false // This change on a group stopped at one cluster, and the list already contains that cluster's failed run.
			}
		}
		return isFailure(r)
	case "waiting":
		return !r.State.Final() && r.State != runs.Running
	}
	return word == "" || word == string(r.State)
}

// isFailure reports whether a run failed for another reason than a typing mistake, or has an outcome that is unknown or not confirmed.
func isFailure(r runs.Run) bool {
	if r.State == runs.Failed {
		return !r.Mistyped()
	}
	return r.State == runs.Lost || r.State == runs.Unconfirmed
}

// requestedBy reports whether a requester matches the call's --by. Without that flag, everybody matches.
func (c call) requestedBy(requester runs.Principal) bool {
	switch name := c.req.Flag("by"); name {
	case "":
		return true
	case "schedules":
		return requester.Source == runs.FromSchedule
	case "me":
		return c.Rights.SamePerson(requester, c.By)
	default:
		isID := name == requester.ID || name == c.Rights.Account(requester).ID
		return isID || strings.EqualFold(name, requester.Handle)
	}
}

// listRuns answers `runs` with a table of the newest runs that match the call and that the person may see.
func (c call) listRuns(ctx context.Context) (reply.Answer, error) {
	meant, err := c.clusters(ctx)
	if err != nil {
		return reply.Answer{}, err
	}

	visible, err := c.Rights.Visible(ctx, c.By, access.AllClusters) // A run on a group may have members outside the filter.
	if err != nil {
		if c.req.Cluster == "" {
			return reply.Answer{}, err
		}
		visible = meant // Another cluster's failed lookup doesn't hide the runs of the named cluster.
	}

	maySee := func(r runs.Run) bool { return c.Rights.ShowsRun(visible, r) }
	var list RunList
	if c.isFiltered() {
		list, err = c.findRuns(ctx, runs.Head, maySee, maxRows, maxSearched)
	} else {
		list, err = c.findChangesFirst(ctx, maySee, maxRows)
	}
	if err != nil {
		return reply.Answer{}, err
	}

	headline, err := c.runsHeadline(ctx, list, meant, maySee)
	if err != nil {
		return reply.Answer{}, err
	}
	if len(list.Runs) == 0 {
		return reply.Answer{Text: headline}, nil
	}

	t, err := c.runTable(ctx, list.Runs)
	if err != nil {
		return reply.Answer{}, err
	}
	ans := t.answer(headline + " " + seeOneRun)
	if c.By.Source == runs.FromSlack {
		ans.Screen = append(runScreen(headline, list, ans.Table), model.Line{Text: seeOneRun})
	}
	return ans, nil
}

// isFiltered reports whether a call of `runs` chooses runs by more than their cluster.
func (c call) isFiltered() bool { return len(c.req.Args) > 0 || len(c.req.Flags) > 0 }

// runsHeadline returns the text above a list of runs. It says what a filtered search found, and otherwise counts the runs that need
// attention on the clusters that the call means. maySee reports whether the person may see a run.
func (c call) runsHeadline(ctx context.Context, list RunList, meant access.Clusters, maySee func(runs.Run) bool) (string, error) {
	isFiltered := c.isFiltered()

	var headline string
	switch {
	// The search gave up before it reached the oldest run.
	case len(list.Runs) == 0 && !list.Cut.IsZero():
		headline = "No recent run matches."
	case isFiltered && len(list.Runs) == maxRows:
		headline = fmt.Sprintf("The last %d that match.", maxRows)
	case isFiltered && len(list.Runs) == 0:
		headline = "No run matches."
	case isFiltered:
		headline = "Found " + prose.Count(len(list.Runs), "run") + "."
	case len(list.Runs) == 0:
		headline = "There are no runs on " + c.scope(meant) + " yet. To see what alsbot can do, type `help`."
	default:
		counts, err := c.tally(ctx, meant, maySee)
		if err != nil {
			return "", err
		}
		headline = counts.String()
	}

	if !list.Since.IsZero() {
		headline += " Since " + when.Full(list.Since) + "."
	}
	if !list.Cut.IsZero() {
		headline += " For runs before " + when.Full(list.Cut) + ", name a cluster or use `alsbot runs` on the alsbot host."
	}
	return headline, nil
}

const seeOneRun = "To see one, type `run ID`; for its output, `output ID`."

// runScreen returns the lines that show a list of runs on a phone. Each line begins with the outcome and the command. rows contains the
// cells that runTable made for the same list, with the heads.
func runScreen(headline string, list RunList, rows [][]string) []model.Line {
	const (
		stateColumn     = 1
		requestedColumn = 2
		byColumn        = 3
		causeColumn     = 5
	)

	screen := []model.Line{{Text: headline}}
	for i, r := range list.Runs {
		if i > 0 && i == list.Changes {
			screen = append(screen, model.Line{Text: "Reads and routine backups:"})
		}

		cells := rows[1+i]
		facts := []string{cells[stateColumn], cells[byColumn], cells[requestedColumn], model.Code(r.ID)}
		if len(cells) > causeColumn && cells[causeColumn] != "" {
			facts[0] += ": " + cells[causeColumn]
		}
		// The icon is part of the head, because a row's own icon would also stand before the headline.
		screen = append(screen, model.Line{Head: runview.Of(r).Icon + " " + r.Brief(), Text: strings.Join(facts, " · ")})
	}

	return screen
}

// maxCauseLength is how many characters of a failure's cause a list shows. A cause may begin with a long path.
const maxCauseLength = 250

// runTable returns a table of runs. If one of them failed, a last column contains the first sentence of each failure's cause.
func (c call) runTable(ctx context.Context, list []runs.Run) (*table, error) {
	hasFailed := func(r runs.Run) bool { return inState(r, "failed") }
	heads := []string{"RUN", "STATE", "REQUESTED", "BY", "COMMAND"}
	if slices.ContainsFunc(list, hasFailed) {
		heads = append(heads, "CAUSE")
	}

	t := newTable(heads...)
	for _, r := range list {
		cause := ""
		if hasFailed(r) {
			cause = r.Why()
		}

		if hasFailed(r) && cause == "" { // The list has only a short record of each run, which lacks the cause if the run is large.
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

// stateOf returns a run's state for a list. On the command line it is the stored name, because programs read it.
func (c call) stateOf(r runs.Run) string {
	switch {
	case awaitsAcknowledgement(r):
		return "lost, not acknowledged"
	case c.By.Source != runs.FromSlack:
		return string(r.State)
	}
	return runview.Of(r).State
}
