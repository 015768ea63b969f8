package jobs

import (
	"context"
	"fmt"
	"strings"

	"alsbot/als"
	"alsbot/runs"
	"alsbot/store"
)

// What people type for another command of alsbot.

// crontab answers a line of a crontab with the command that it is here, and how to schedule it.
func (e *Engine) crontab(ctx context.Context, a Ask, times, line string) (Answer, error) {
	req, _, err := parse(e.builtins.all, line)
	if err != nil {
		return refused(err)
	}
	command := als.Command(req)
	ans := Answer{Bad: true, Text: fmt.Sprintf("Nothing started. For this line, type `%s`.", command), Forms: []Filled{{command, command}}}
	if times == "" {
		return ans, nil
	}
	cluster, err := e.rights.cluster(ctx, a.By, "", a.Origin.Channel)
	if err != nil {
		cluster = "NAME"
	}
	ans.Text += " To schedule it, add this to alsbot's config:"
	ans.Pre = fmt.Sprintf("schedules:\n  - name: %s\n    cluster: %s\n    cron: %q\n    command: %s\n",
		strings.ReplaceAll(req.Operation, " ", "-"), cluster, times, command)
	return ans, nil
}

// stopsRun answers who types `stop` with the ID of a run: roles are stopped, runs cancelled.
func (e *Engine) stopsRun(ctx context.Context, by runs.Principal, req als.Request) (ans Answer, meant bool) {
	if req.Operation != "stop" || len(req.Args) != 1 {
		return ans, false
	}
	r, _, err := e.builtins.visibleRun(ctx, by, req.Arg(0))
	if err != nil {
		return ans, false // it is a role
	}
	return Answer{Bad: true, Text: fmt.Sprintf("Nothing stopped: %s is a run. To cancel it, type `cancel %s`.", r.ID, r.ID),
		Forms: []Filled{cancelForm(r)}}, true
}

func cancelForm(r runs.Run) Filled { return Filled{"Cancel " + r.Request.Operation, "cancel " + r.ID} }

// atWork offers to cancel what runs on a cluster.
func (e *Engine) atWork(ctx context.Context, cluster string) (forms []Filled) {
	if err := e.planner.st.View(ctx, func(tx store.Tx) error {
		return runs.EachActive(tx, func(s runs.State) bool { return s == runs.Running }, func(r runs.Run) error {
			if r.Request.Cluster == cluster && r.Effect != als.Read && len(forms) < als.MaxOffers {
				forms = append(forms, cancelForm(r))
			}
			return nil
		})
	}); err != nil {
		return nil // the text says how to cancel
	}
	return forms
}
