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

// hasRebooted reports whether the results of one host contain a completed reboot.
func hasRebooted(rs model.Results) bool {
	return slices.ContainsFunc(rs, func(r model.Result) bool { return r.Reboot.State == turn.Rebooted })
}

// Serving returns the services behind the sites that a host lost in its turn, including the web servers. apps contains those of them
// that an undo restarts. rs contains the results of that turn. See baseline.Baseline.Serving.
func Serving(rs model.Results) (services, apps []string) {
	if i := slices.IndexFunc(rs, func(r model.Result) bool { return len(r.Services.Lost) > 0 }); i >= 0 {
		return baselineIn(rs).Serving(rs[i].Services, hasRebooted(rs))
	}
	return nil, nil
}

// lacksUpstream reports whether a host passed its own turn, and became unable to reach its upstream only during another host's turn.
// An undo on the host itself, which is a proxy, is then unlikely to help. check must contain a loss.
func lacksUpstream(check baseline.Check) bool {
	return check.Relapsed && len(check.Beside) > 0 && check.Lost[0].Is.IsOfGateway()
}

// offerUndoOnOtherHost handles a host whose website stopped working while another host was patched, as with a proxy and its backend.
// The verdict offers the undo on that other host, provided that it got packages and didn't fail itself.
func offerUndoOnOtherHost(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results) {
	// Beside lists the hosts that were being patched at that time. With an os.undo_within of 0, no old packages were kept.
	i := slices.IndexFunc(rs, func(r model.Result) bool { return len(r.Services.Beside) > 0 && len(r.Services.Lost) > 0 })
	if i < 0 || c.OS.UndoWithin == 0 {
		return
	}

	loss := rs[i]
	failed := roll.Failed(p, rs)
	for _, host := range loss.Services.Beside {
		if len(UpdatesOf(c, p).On(host)) == 0 || slices.Contains(failed, host) {
			continue
		}

		// A host without its site counts against the number of hosts that may be out of service, unless it is skipped.
		toSkip := strings.Join(prose.Unique(append(failed, loss.Node)), ",")
		undo := c.Command(undoName, c.Run, "--"+model.FlagNode, host, "--"+model.FlagSkip, toSkip)
		v.Next = model.Offer("If the site depends on "+host+", type %s.", undo).And(v.Next)

		// In any other case, package failedhost may have a better first step for the buttons.
		labels := []string{"Undo on " + host, "Log"}
		if lacksUpstream(loss.Services) && len(v.Next.Offers) == len(labels) {
			v.Next.Buttons = &model.Buttons{Labels: labels, Text: "The site may depend on " + host + "."}
		}
		return
	}
}

// sitesBack returns the websites that worked before a failed update, didn't work when its undo was planned, and were checked by the
// undo. If the undo succeeded, these sites are back.
func sitesBack(c model.Cluster, p model.Plan, rs model.Results) (names []string) {
	for _, r := range rs {
		// The baseline is what worked before the update. Lacking lists the hosts that weren't back at it when the undo was planned.
		if r.Services.Baseline == nil || !slices.Contains(p.Roll.Lacking, r.Node) {
			continue
		}

		back := r.Services.Baseline.Sites.Where(func(s baseline.Site) bool {
			before, hadAnswered := p.Roll.SitesOn(r.Node).Find(s.SiteRequest)
			wasLost := !hadAnswered || s.IsLostIn(before)
			// The undo doesn't check a site that answered only on the drained host, or that the config ignores.
			isCompared := s.Only != baseline.Drained && !roll.RulesOf(c).Ignore.HasSite(s)
			return wasLost && isCompared
		})
		names = append(names, back.Names()...)
	}
	return prose.Unique(names)
}
