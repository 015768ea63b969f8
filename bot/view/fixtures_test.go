package view_test

import (
	"time"

	"github.com/slack-go/slack"

	"alsbot/bot/bottest"
	"alsbot/bot/view"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
)

const (
	prod    = "C0PROD"
	approve = "C0APPROVE"
	ann     = "U0ANN"
	ben     = "U0BEN"
)

var asked = bottest.Asked

// render knows no secrets and no slash command.
var render view.Renderer

// parts returns the notification text of a message, its blocks, and its text for a workspace that refuses blocks.
func parts(m view.Message) (text string, blocks []slack.Block, plain string) {
	return m.Text, m.Blocks, m.WithoutBlocks().Text
}

func at(minutes int) time.Time { return asked.Add(time.Duration(minutes) * time.Minute) }

func exit(n int) *int { return &n }

// run returns a run for a golden file.
func run(state runs.State, change func(*runs.Run)) runs.Run {
	r := bottest.NewRun("7q4k2m9xw1", state, prod)
	r.Plan = bottest.NewPlan()
	r.Request.Reason = "CVE-2014-6271"
	if change != nil {
		change(&r)
	}
	return r
}

func forLater(r *runs.Run) {
	r.At, r.Cluster.Zone, r.Request.Flags = at(22*60), "Europe/Berlin", map[string][]string{model.FlagAt: {"Tue 2026-11-24 02:00 CET"}}
}

func startBehindAStop(r *runs.Run) {
	r.Request = model.Request{Operation: "start", Args: []string{"mysql"}, Cluster: "prod"}
	r.Plan = &model.Plan{Operation: "start", Effect: model.Restart, Nothing: "these roles run already: mysql on 10.0.0.13"}
	forLater(r)
	r.Text = r.Request.Command()
}

func answer(a reply.Answer) view.Message { return render.Answer(a, view.MaxMessage) }

func answerInAck(a reply.Answer) view.Message { return render.AnswerInAck(a, view.MaxMessage) }

func homeTab(h reply.Home) slack.HomeTabViewRequest { return render.Home(h, time.Now()) }

func form(f reply.Form) slack.ModalViewRequest { return render.Form(f, prod) }

func decisionModal(r runs.Run, yes bool) slack.ModalViewRequest {
	return render.DecisionModal(r, yes, r.ID+" 0123", approve)
}
