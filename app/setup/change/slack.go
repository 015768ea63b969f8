package change

import (
	"regexp"
	"slices"
	"strings"

	"alsbot/app/setup/firstconfig"
	"alsbot/app/setup/yamledit"
	"alsbot/internal/config"
	"alsbot/internal/text/prose"
)

// This file connects Slack, and disconnects it.

const worksAloneComment = "    # Remove this line when a colleague can approve."

// These patterns match the comments that setup wrote, and that would be wrong after a change.
var (
	noApprovalsPattern = regexp.MustCompile(regexp.QuoteMeta(noApprovals))
	worksAlonePattern  = regexp.MustCompile(regexp.QuoteMeta(worksAloneComment))
	peoplePattern      = regexp.MustCompile(`(?m)^access:    # @[^\r\n]*`)
	channelPattern     = regexp.MustCompile(`    # This is #[^\r\n]*`)
)

// forComment returns a name from Slack on one line and without control characters, so that it can't break out of a YAML comment.
func forComment(name string) string { return prose.Visible(strings.Join(strings.Fields(name), " ")) }

// setSlack connects Slack if the call paired with it, and disconnects it for --no-slack.
func (e *editor) setSlack() error {
	switch {
	case e.Slack != nil:
		e.connectSlack(*e.Slack)
	case e.NoSlack && e.Config.HasSlack():
		e.disconnectSlack()
	}
	return nil
}

// connectSlack writes the tokens, the people and the channel. If the config had no Slack before, it also turns the approvals on.
func (e *editor) connectSlack(slack Slack) {
	if e.doc.Get(at("slack")) == nil { // Begin the section in YAML's block style.
		e.doc.Set(at("slack"), "\napp_token: file:"+firstconfig.OfApp)
	}
	e.setSecret(at("slack", "app_token"), firstconfig.OfApp, slack.AppToken)
	e.setSecret(at("slack", "bot_token"), firstconfig.OfBot, slack.BotToken)
	e.doc.Delete(at("slack", "mode"))
	e.doc.Delete(at("slack", "command"))
	if slack.APIURL != "" {
		e.doc.Set(at("slack", "api_url"), yamledit.Scalar(slack.APIURL))
	}

	e.setPeople(slack)

	switch former := e.Config.Clusters[0].Channel; former {
	case "":
		e.doc.Set(at("defaults", "channel"), yamledit.Scalar(slack.Channel.ID)+"    # This is "+forComment(slack.Channel.Name)+".")
	case slack.Channel.ID: // The channel stays.
	default:
		e.doc.Reword(channelPattern, "")
		e.doc.Replace(former, slack.Channel.ID)
	}

	for _, schedule := range e.Config.Schedules {
		isGeneralReport := schedule.Daily() && schedule.Cluster == ""
		if isGeneralReport && schedule.Channel == "" {
			e.setInSchedule(schedule.Name, "channel", yamledit.Scalar(slack.Channel.ID))
		}
	}

	if !e.Config.HasSlack() {
		e.requireApprovals()
	}
}

// setPeople makes the people from Slack the operators and the approvers. The first of them also stands for the login on the alsbot host.
func (e *editor) setPeople(slack Slack) {
	var ids, names []string
	for _, person := range slack.People {
		ids = append(ids, person.ID)
		names = append(names, forComment(person.Name))
	}

	namesComment := "    # " + strings.Join(names, ", ")
	if e.doc.Get(at("access")) == nil {
		e.doc.Set(at("access"), namesComment+"\noperator: "+yamledit.List(ids...))
	}
	e.doc.Reword(peoplePattern, "access:"+namesComment)

	e.doc.Set(at("access", "operator"), yamledit.List(ids...))
	e.doc.Set(at("access", "approver"), yamledit.List(ids...))
	e.doc.Set(at("admin", "users", slack.Login), yamledit.Scalar(ids[0]))
	e.setApproval(slack)
}

// setApproval removes the setting that turns approvals off. It lets people approve their own requests only if there is just one person.
func (e *editor) setApproval(slack Slack) {
	// An empty list of effects means that no command needs an approval.
	if effects, isList := e.doc.Get(at("approval", "effects")).([]any); isList && len(effects) == 0 {
		e.doc.Reword(noApprovalsPattern, "")
		e.doc.Delete(at("approval", "effects"))
	}

	if !slack.IsAlone() {
		e.doc.Reword(worksAlonePattern, "")
		e.doc.Delete(at("approval", "self"))
		e.deleteIfEmpty(at("approval"))
		return
	}

	e.deleteIfEmpty(at("approval"))
	if e.doc.Get(at("approval")) == nil {
		e.doc.Set(at("approval"), "{self: true}"+worksAloneComment)
	} else {
		e.doc.Set(at("approval", "self"), "true")
	}
}

// requireApprovals adapts a config that gets Slack for the first time. The schedules that update production then ask for an approval,
// except for those of a group. On staging, only commands that destroy data need one. The mail target also reports an outage of Slack.
func (e *editor) requireApprovals() {
	e.Notes = append(e.Notes, "From now on, patches, restarts and restores need an approval in Slack, except for patches on staging.")
	for _, cl := range e.Config.Clusters {
		if isStaging(e.Config, cl) {
			if e.doc.Get(e.pathOf(cl, "approval")) == nil {
				e.doc.Set(e.pathOf(cl, "approval"), stagingApproval)
			}
			continue
		}

		for _, s := range slices.Concat(patching.schedules(e.Config, cl), stackUpdates.schedules(e.Config, cl)) {
			// Ask is how long before its time the schedule requests an approval. With 0, it requests none.
			if s.Ask == 0 && s.Group == "" {
				e.setInSchedule(s.Name, "ask", askTime)
				e.deleteWhere(e.pathByName("schedules", s.Name).To("report"), func(report string) bool { return report == config.ReportDaily })
			}
		}
	}

	if target, path := e.mailTarget(); path != nil && !slices.Contains(target.On, config.OnSlackAway) {
		e.addMissing(path.To("on"), config.OnSlackAway)
	}
}

// disconnectSlack removes each key that needs Slack, and turns the approvals off. Schedules that asked for an approval now run without.
func (e *editor) disconnectSlack() {
	for _, pattern := range []*regexp.Regexp{worksAlonePattern, channelPattern} {
		e.doc.Reword(pattern, "")
	}

	e.doc.Reword(peoplePattern, "access:")
	for _, key := range []string{"slack", "http", "access", "notices", "approval"} {
		e.doc.Delete(at(key))
	}

	e.doc.Set(at("approval"), "{effects: []}"+noApprovals)
	e.doc.Delete(at("admin", "users"))
	e.doc.Delete(at("watch", "mention"))

	sections := []yamledit.Path{at("defaults")}
	for _, cl := range e.Config.Clusters {
		sections = append(sections, e.pathOf(cl))
	}

	for _, path := range sections {
		for _, key := range []string{"channel", "approvals", "access", "approval"} {
			e.doc.Delete(path.To(key))
		}
	}

	for i := range e.doc.List(at("schedules")) {
		path := at("schedules", i)
		e.doc.Delete(path.To("channel"))
		if e.doc.Get(path.To("ask")) != nil && e.doc.Get(path.To("report")) == nil {
			e.doc.Set(path.To("report"), config.ReportDaily)
		}
		e.doc.Delete(path.To("ask"))
	}
}
