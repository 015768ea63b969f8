package osupdates

import (
	"slices"
	"strings"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// This file ties a lost site to the services of its host, and to the other hosts that it may depend on.

// baselineIn returns the baseline among the results of one host. It is empty if there is none.
func baselineIn(rs model.Results) baseline.Baseline {
	if i := slices.IndexFunc(rs, func(r model.Result) bool { return r.Services.Baseline != nil }); i >= 0 {
		return *rs[i].Services.Baseline
	}
	return baseline.Baseline{}
}

func hasRebooted(rs model.Results) bool {
	return slices.ContainsFunc(rs, func(r model.Result) bool { return r.Reboot.State == turn.Rebooted })
}

// Serving returns baseline.Baseline.Serving for the results of one host's turn.
func Serving(rs model.Results) (all, apps []string) {
	if i := slices.IndexFunc(rs, func(r model.Result) bool { return len(r.Services.Lost) > 0 }); i >= 0 {
		return baselineIn(rs).Serving(rs[i].Services, hasRebooted(rs))
	}
	return nil, nil
}

// lacksUpstream reports whether a host had passed its turn, and has only been unable to reach its upstream since another host's turn.
// An undo on the proxy is then unlikely to help.
func lacksUpstream(check baseline.Check) bool {
	return check.Relapsed && len(check.Beside) > 0 && check.Lost[0].Is.IsOfGateway()
}

// offerUndoBeside offers the undo on the host during whose turn another has lost a site, if that turn has brought packages.
func offerUndoBeside(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results) {
	i := slices.IndexFunc(rs, func(r model.Result) bool { return len(r.Services.Beside) > 0 && len(r.Services.Lost) > 0 })
	if i < 0 || c.OS.UndoWithin == 0 {
		return
	}

	failed := roll.Failed(p, rs)
	for _, host := range rs[i].Services.Beside {
		if len(UpdatesOf(c, p).On(host)) > 0 && !slices.Contains(failed, host) {
			// A host without its site uses up the budget, unless it is skipped.
			skipped := strings.Join(prose.Unique(append(failed, rs[i].Node)), ",")
			undo := c.Command(undoName, c.Run, "--"+model.FlagNode, host, "--"+model.FlagSkip, skipped)
			v.Next = model.Offer("If the site depends on "+host+", type %s.", undo).And(v.Next)
			if lacksUpstream(rs[i].Services) && len(v.Next.Offers) == 2 { // Otherwise package failedhost may have a better first step.
				v.Next.Buttons = &model.Buttons{Labels: []string{"Undo on " + host, "Log"}, Text: "The site may depend on " + host + "."}
			}
			return
		}
	}
}

// sitesBack returns the sites that an undo has compared, and that didn't answer when it began.
func sitesBack(c model.Cluster, p model.Plan, rs model.Results) (names []string) {
	for _, r := range rs {
		if r.Services.Baseline == nil || !slices.Contains(p.Roll.Lacking, r.Node) {
			continue
		}
		names = append(names, r.Services.Baseline.Sites.Where(func(s baseline.Site) bool {
			before, hadAnswered := p.Roll.SitesOn(r.Node).Find(s.SiteRequest)
			return (!hadAnswered || s.IsLostIn(before)) && s.Only != baseline.Drained && !roll.RulesOf(c).Ignore.HasSite(s)
		}).Names()...)
	}
	return prose.Unique(names)
}
