package change

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"alsbot/internal/model/coverage"
)

var wiki = coverage.Item{Kind: coverage.Files, Path: "/opt/wiki", Stack: "wiki"}

// stackSchedules returns a line for each schedule of a config that is about stacks.
func stackSchedules(r Result) (lines []string) {
	for _, s := range r.Config.SchedulesAsWritten() {
		if strings.HasPrefix(s.Command, "stacks ") {
			lines = append(lines, fmt.Sprintf("@%s %s: %s, %s, ask %v", s.Cluster, s.Cron, s.Command, s.Report, s.Ask.Hours()))
		}
	}
	slices.Sort(lines)
	return lines
}

func TestTheSchedulesForStacks(t *testing.T) {
	const (
		check        = "@production 40 6 * * *: stacks status, daily, ask 0"
		stagingCheck = "@staging 40 6 * * *: stacks status, daily, ask 0"
		update       = "@production 0 3 * * Tue: stacks update, daily, ask 0"
		asked        = "@production 0 3 * * Tue: stacks update, channel, ask 24"
		tested       = "@production 0 3 * * Tue: stacks update --tested-on staging --tested-for 2d, daily, ask 0"
		nightly      = "@staging 0 1 * * *: stacks update, daily, ask 0"
	)
	tuesday := Options{UpdateStacks: new("0 3 * * Tue")}
	never := Options{UpdateStacks: new("")}
	web, db := server("web1", wiki), server("db1", shop)
	toStaging := Names{Adds: []string{"stage1"}}
	far, core := server("far1", wiki), server("core1")
	far.Via = "ops@gate:22"
	core.IsCore = true

	first := func(servers ...Server) Options {
		return Options{Servers: servers, Copies: "/mnt/nas/alsbot", Encrypt: ageKey.String(), IsUnattended: true}
	}
	addStaging := func(items ...coverage.Item) Options {
		return Options{Servers: []Server{server("stage1", items...)}, Staging: toStaging}
	}
	seesStage1 := Options{UpdateStacks: tuesday.UpdateStacks, Seen: map[string]coverage.Survey{"stage1": web.Data}}

	for name, c := range map[string]struct {
		calls []Options
		want  []string
	}{
		"no stacks":               {[]Options{first(db)}, nil},
		"the first call":          {[]Options{first(web, db)}, []string{check}},
		"a time to patch":         {[]Options{first(web), {Patch: new("0 3 * * Thu")}}, []string{check}},
		"a new host":              {[]Options{first(db), {Servers: []Server{web}}}, []string{check}},
		"a known host's first":    {[]Options{first(server("web1")), {Servers: []Server{web}}}, []string{check}},
		"a second host":           {[]Options{first(web), {Servers: []Server{server("web2", wiki)}}}, []string{check}},
		"updates":                 {[]Options{first(web), tuesday}, []string{update, check}},
		"updates beside ALS":      {[]Options{first(web, core), tuesday}, []string{update, check}},
		"never":                   {[]Options{first(web), addStaging(wiki), tuesday, never}, []string{check, stagingCheck}},
		"no patches":              {[]Options{first(web), tuesday, {Patch: new("")}}, []string{update, check}},
		"Slack first":             {[]Options{first(web), {Slack: team}, tuesday}, []string{asked, check}},
		"Slack later":             {[]Options{first(web), tuesday, {Slack: team}}, []string{asked, check}},
		"Slack goes":              {[]Options{first(web), {Slack: team}, tuesday, {NoSlack: true}}, []string{update, check}},
		"staging first":           {[]Options{first(web), addStaging(wiki), tuesday}, []string{tested, check, nightly, stagingCheck}},
		"staging later":           {[]Options{first(web), tuesday, addStaging(wiki)}, []string{tested, check, nightly, stagingCheck}},
		"staging without stacks":  {[]Options{first(web), addStaging(), tuesday}, []string{update, check}},
		"staging has got a stack": {[]Options{first(web), addStaging(), seesStage1}, []string{tested, check, nightly, stagingCheck}},
		"staging leaves":          {[]Options{first(web), addStaging(wiki), tuesday, {Remove: toStaging.Adds}}, []string{update, check}},
		"a new cluster gets no updates by itself": {[]Options{first(web), tuesday, {Servers: []Server{far}}},
			[]string{update, check, "@production-2 40 6 * * *: stacks status, daily, ask 0"}},
		"another time": {[]Options{first(web), addStaging(wiki), {UpdateStacks: new("30 5 * * Sat")}, tuesday},
			[]string{tested, check, nightly, stagingCheck}},
	} {
		t.Run(name, func(t *testing.T) {
			var r Result
			for _, call := range c.calls {
				r = applied(t, present(t, r.Text), call)
			}

			if diff := cmp.Diff(c.want, stackSchedules(r)); diff != "" {
				t.Errorf("%s\n%s", diff, r.Text)
			}
		})
	}
}

// Schedules with the same time run in the order of the config.
func TestAnUpdateOfStacksFollowsTheBackupAndThePatch(t *testing.T) {
	call := firstDay()
	call.Servers[1] = server("web1", wiki)
	call.UpdateStacks = call.Patch
	cfg := applied(t, present(t, ""), call).Config

	order := []int{cfg.ScheduleIndex("backup"), cfg.ScheduleIndex("patching"), cfg.ScheduleIndex("stacks")}
	if order[0] < 0 || !slices.IsSorted(order) {
		t.Errorf("the schedules are at %v", order)
	}
}

func TestWhichCallsAddTheCheckToAnOlderConfig(t *testing.T) {
	call := firstDay()
	call.Servers[1] = server("web1", wiki)
	older := regexp.MustCompile(`.*stacks status.*\n`).ReplaceAllString(applied(t, present(t, ""), call).Text, "")

	const (
		forAll    = "  - {name: all, cluster: all, cron: 0 6 * * *, command: stacks status}\n"
		procedure = "procedures: [{name: stacks status, summary: ours, effect: read, steps: [{name: a, run: [x]}]}]\n"
	)

	for name, c := range map[string]struct {
		Options
		added string
		gets  bool
	}{
		"no flags":                  {Options{IsBare: true}, "", true},
		"the host":                  {Options{Servers: call.Servers[1:2]}, "", true},
		"a host without stacks":     {Options{Servers: call.Servers[2:3]}, "", false},
		"another subject":           {Options{Zone: "Europe/Rome"}, "", false},
		"--yes for a known host":    {Options{Servers: call.Servers[1:2], IsUnattended: true}, "", false},
		"--yes for a new host":      {Options{Servers: []Server{server("web3", wiki)}, IsUnattended: true}, "", true},
		"--yes and a time":          {Options{UpdateStacks: call.Patch, IsUnattended: true}, "", true},
		"a group has the check":     {Options{IsBare: true}, forAll, false},
		"a procedure has that name": {Options{IsBare: true}, procedure, false},
	} {
		t.Run(name, func(t *testing.T) {
			p := present(t, strings.Replace(older, "\nschedules:\n", "\n"+schedulesWith(c.added), 1))
			p.IsEdited = true

			if r := applied(t, p, c.Options); (r.Config.ScheduleIndex("images") >= 0) != c.gets {
				t.Errorf("the check should be added: %v\n%s", c.gets, r.Text)
			}
		})
	}
}

// schedulesWith returns the key `schedules`, with an indented line after it or with another key before it.
func schedulesWith(line string) string {
	if strings.HasPrefix(line, " ") {
		return "schedules:\n" + line
	}
	return line + "schedules:\n"
}

func TestUpdatesOfStacksThatCannotBeScheduled(t *testing.T) {
	const two = "defaults: {kind: hosts, user: deploy, known_hosts: k}\n" +
		"clusters: [{name: a, hosts: [web1]}, {name: b, hosts: [db1]}]\nschedules:\n"
	tuesday := new("0 3 * * Tue")

	for want, c := range map[string]struct{ schedules, cluster string }{
		"no host with Compose stacks": {},
		"no cluster \"c\"":            {cluster: "c"},
		"the whole group @all":        {"- {name: p, cluster: all, cron: 0 1 * * 1, command: stacks update}", "a"},
		"Choose a cluster with --name": {schedules: "- {name: p, cluster: a, cron: 0 1 * * 1, command: stacks update}\n" +
			"- {name: q, cluster: b, cron: 0 1 * * 2, command: stacks update}"},
	} {
		_, err := Apply(present(t, two+c.schedules), Options{UpdateStacks: tuesday, Cluster: c.cluster})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error lacks %q: %v", want, err)
		}
	}
}
