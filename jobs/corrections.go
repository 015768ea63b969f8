package jobs

import (
	"context"
	"fmt"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/planner"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// This file answers people who type one command and mean another.

// crontab answers a pasted crontab line with the matching command of alsbot, and shows how to schedule that command. times is the cron
// expression, or "" if none was pasted. line is the command that follows it.
func (e *Engine) crontab(ctx context.Context, ask reply.Ask, commands model.Catalogue, times, line string) (reply.Answer, error) {
	req, _, err := planner.Parse(commands, line)
	if err != nil {
		return reply.Refused(err)
	}

	command := req.Command()
	ans := reply.Answer{Bad: true, Text: fmt.Sprintf("Nothing started. For this line, type `%s`.", command),
		Forms: []reply.Filled{{Label: command, Command: command}}}
	if times == "" {
		return ans, nil
	}

	cluster, err := e.rights.ResolveCluster(ctx, ask.By, "", ask.Origin.Channel)
	if err != nil {
		cluster = "NAME"
	}

	ans.Text += " To schedule it, add this to alsbot's config:"
	ans.Pre = fmt.Sprintf("schedules:\n  - name: %s\n    cluster: %s\n    cron: %q\n    command: %s\n",
		strings.ReplaceAll(req.Operation, " ", "-"), cluster, times, command)
	return ans, nil
}

// correctStopOfRun answers a person who types `stop` with the ID of a run: `stop` stops roles, and `cancel` ends a run. meantCancel is
// false for any other request.
func (e *Engine) correctStopOfRun(ctx context.Context, by runs.Principal, req model.Request) (ans reply.Answer, meantCancel bool) {
	if req.Action().Roles != model.StopsRoles || len(req.Args) != 1 {
		return ans, false
	}
	r, _, err := e.builtins.VisibleRun(ctx, by, req.Arg(0))
	if err != nil {
		return ans, false // No run has this ID, so the argument is a role.
	}
	return reply.Answer{Bad: true, Text: fmt.Sprintf("Nothing stopped: %s is a run. To cancel it, type `cancel %s`.", r.ID, r.ID),
		Forms: []reply.Filled{cancelForm(r)}}, true
}

func cancelForm(r runs.Run) reply.Filled {
	return reply.Filled{Label: "Cancel " + r.Request.Operation, Command: "cancel " + r.ID}
}

// cancelForms offers to cancel the changes that are running on a cluster.
func (e *Engine) cancelForms(ctx context.Context, cluster string) (forms []reply.Filled) {
	isRunning := func(state runs.State) bool { return state == runs.Running }
	err := e.st.View(ctx, func(tx store.Tx) error {
		return runs.EachActive(tx, isRunning, func(r runs.Run) error {
			isChangeOnCluster := r.Request.Cluster == cluster && r.Effect != model.Read
			if isChangeOnCluster && len(forms) < model.MaxOffers {
				forms = append(forms, cancelForm(r))
			}
			return nil
		})
	})
	if err != nil {
		return nil // Without buttons, the answer's text still says how to cancel.
	}

	return forms
}
