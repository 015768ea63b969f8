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

const worksAlone = "    # Remove this line when a colleague can approve."

// These patterns match the comments that setup has written, and that would be wrong after a change.
var (
	ofNoApprovals = regexp.MustCompile(regexp.QuoteMeta(noApprovals))
	ofWorksAlone  = regexp.MustCompile(regexp.QuoteMeta(worksAlone))
	ofPeople      = regexp.MustCompile(`(?m)^access:    # @[^\r\n]*`)
	ofChannel     = regexp.MustCompile(`    # This is #[^\r\n]*`)
)

// comment keeps a name from Slack on its line.
func comment(name string) string { return prose.Visible(strings.Join(strings.Fields(name), " ")) }

func (e *editor) setSlack() error {
	switch {
	case e.Slack != nil:
		e.connectSlack(*e.Slack)
	case e.NoSlack && e.Config.HasSlack():
		e.disconnectSlack()
	}
	return nil
}

func (e *editor) connectSlack(s Slack) {
	if e.doc.Get(at("slack")) == nil {
		e.doc.Set(at("slack"), "\napp_token: file:"+firstconfig.OfApp)
	}
	e.setSecret(at("slack", "app_token"), firstconfig.OfApp, s.AppToken)
	e.setSecret(at("slack", "bot_token"), firstconfig.OfBot, s.BotToken)
	e.doc.Delete(at("slack", "mode"))
	e.doc.Delete(at("slack", "command"))
	if s.APIURL != "" {
		e.doc.Set(at("slack", "api_url"), yamledit.Scalar(s.APIURL))
	}
	e.setPeople(s)

	if former := e.Config.Clusters[0].Channel; former != "" && former != s.Channel.ID {
		e.doc.Reword(ofChannel, "")
		e.doc.Replace(former, s.Channel.ID)
	} else if former == "" {
		e.doc.Set(at("defaults", "channel"), yamledit.Scalar(s.Channel.ID)+"    # This is "+comment(s.Channel.Name)+".")
	}
	for _, schedule := range e.Config.Schedules {
		if schedule.Daily() && schedule.Cluster == "" && schedule.Channel == "" {
			e.setInSchedule(schedule.Name, "channel", yamledit.Scalar(s.Channel.ID))
		}
	}
	if !e.Config.HasSlack() {
		e.requireApprovals()
	}
}

func (e *editor) setPeople(s Slack) {
	var ids, names []string
	for _, p := range s.People {
		ids = append(ids, p.ID)
		names = append(names, comment(p.Name))
	}
	heading := "    # " + strings.Join(names, ", ")
	if e.doc.Get(at("access")) == nil {
		e.doc.Set(at("access"), heading+"\noperator: "+yamledit.List(ids...))
	}
	e.doc.Reword(ofPeople, "access:"+heading)
	e.doc.Set(at("access", "operator"), yamledit.List(ids...))
	e.doc.Set(at("access", "approver"), yamledit.List(ids...))
	e.doc.Set(at("admin", "users", s.Login), yamledit.Scalar(ids[0]))

	if effects, isList := e.doc.Get(at("approval", "effects")).([]any); isList && len(effects) == 0 {
		e.doc.Reword(ofNoApprovals, "")
		e.doc.Delete(at("approval", "effects"))
	}
	if !s.IsAlone() {
		e.doc.Reword(ofWorksAlone, "")
		e.doc.Delete(at("approval", "self"))
	}
	e.deleteIfEmpty(at("approval"))
	if s.IsAlone() && e.doc.Get(at("approval")) == nil {
		e.doc.Set(at("approval"), "{self: true}"+worksAlone)
	} else if s.IsAlone() {
		e.doc.Set(at("approval", "self"), "true")
	}
}

// requireApprovals makes the patches of production ask, and lets mail report an outage of Slack.
func (e *editor) requireApprovals() {
	e.Notes = append(e.Notes, "From now on, patches, restarts and restores need an approval in Slack, except for patches on staging.")
	for _, cl := range e.Config.Clusters {
		if isStaging(e.Config, cl) {
			if e.doc.Get(e.pathOf(cl, "approval")) == nil {
				e.doc.Set(e.pathOf(cl, "approval"), stagingApproval)
			}
			continue
		}

		for _, s := range patchSchedules(e.Config, cl) {
			if s.Ask == 0 && s.Group == "" {
				e.setInSchedule(s.Name, "ask", askTime)
				e.deleteWhere(e.pathByName("schedules", s.Name).To("report"), func(how string) bool { return how == config.ReportDaily })
			}
		}
	}

	if target, path := e.mailTarget(); path != nil && !slices.Contains(target.On, config.OnSlackAway) {
		e.addMissing(path.To("on"), config.OnSlackAway)
	}
}

// disconnectSlack removes each key that needs Slack.
func (e *editor) disconnectSlack() {
	for _, pattern := range []*regexp.Regexp{ofWorksAlone, ofChannel} {
		e.doc.Reword(pattern, "")
	}

	e.doc.Reword(ofPeople, "access:")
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
