package roll

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file says what has become of the hosts' services, and what to do about it.

// failedHost is a host with the losses that fail it.
type failedHost struct {
	host string
	lost []baseline.Loss
}

// LostClause says what a host lacks. where is "on web1", or "there". The clause may begin with a name that must keep its spelling.
func LostClause(where string, lost []baseline.Loss) string {
	first := lost[0]
	clause := first.Words(where, "").Clause
	var others []string
	for _, loss := range lost[1:] {
		switch {
		case loss.Port != 0:
			others = append(others, fmt.Sprint("port ", loss.Port))
		case loss.Subject() != first.Subject():
			others = append(others, loss.Subject())
		}
	}

	if len(others) > 0 {
		clause += ". Also affected: " + prose.UpToThree(prose.Unique(others))
	}
	return clause
}

// lostSentence says why a comparison has failed its host.
func lostSentence(host string, check baseline.Check) string {
	first := check.Lost[0]
	switch {
	case first.IsOfSite() && len(check.Beside) > 0:
		return beginning(first, LostClause("on "+host, check.Lost)) + ". That began while the roll was at work on " + nodeList(check.Beside)
	case !check.Relapsed, first.IsOfSite():
		return beginning(first, LostClause("on "+host, check.Lost))
	case check.Baseline != nil: // Only the check of a host that waits for its turn has both a baseline and losses.
		return beginning(first, baseline.Called(first.Name)) + " failed on " + host + " while the roll was at work on other hosts"
	case first.Kind == baseline.Failed, first.Kind == baseline.Stopped:
		return beginning(first, baseline.Called(first.Name)) + " went down on " + host + " after its turn"
	}

	return host + " had passed its turn, but " + LostClause("there", check.Lost)
}

// beginning makes a clause about a loss fit to begin a sentence. A message would capitalize the name of a service there.
func beginning(loss baseline.Loss, clause string) string {
	switch {
	case loss.Kind == baseline.Unreadable, loss.Kind == baseline.Silent:
		return clause
	case loss.IsOfService() && !baseline.IsContainer(loss.Name):
		return "The service " + clause
	case loss.Part == baseline.PartMounts, loss.Part == baseline.PartUnits && !loss.IsOfService():
		return clause
	}
	return prose.Capitalized(clause)
}

// keyFor names the key of the config that would let a roll accept the first of some losses, or all lost sites.
func keyFor(lost []baseline.Loss) string {
	words := lost[0].Words("", "")
	if words.Key == baseline.Observe {
		return "To let rolls wait longer, raise roll.observe"
	}
	entries := []string{words.Entry}
	for i := 1; i < len(lost) && baseline.OnlySites(lost); i++ {
		entries = append(entries, lost[i].Words("", "").Entry)
	}
	return "To turn this check off, add " + english.WordSeries(prose.Unique(entries), "and") + " to roll.ignore"
}

// fixOfLoss returns the next step for the first loss of the first victim. restarted is a service whose restart has just failed, or "".
func fixOfLoss(c model.Cluster, failedHosts []failedHost, restarted string) model.Advice {
	host := failedHosts[0].host
	first := failedHosts[0].lost[0]
	switch words := first.Words("", host); {
	case baseline.IsContainer(first.Name) && first.Kind != baseline.Missing, first.IsOfSite() && first.HasLog():
		return fixOf(words).Or(model.Advise("Repair %s on %s.", baseline.Called(first.Name), host)).
			And(model.Offer("To read its log, type %s.", c.Command("logs", first.Name, "--"+model.FlagNode, host)))
	case words.Fix != "":
		return fixOf(words)
	case first.Kind == baseline.PortClosed && baseline.Unsafe.HasUnit(first.Name): // Docker listens for its containers.
		return model.Advise("Start what has served port %d on %s.", first.Port, host)
	case first.Name == restarted:
		name := baseline.Short(restarted)
		return model.Offer("To read the log, type %s. Then repair "+name+".", c.Command("logs", name, "--"+model.FlagNode, host))
	}

	var hosts []string
	for _, other := range failedHosts {
		if slices.ContainsFunc(other.lost, func(loss baseline.Loss) bool { return loss.Name == first.Name }) {
			hosts = append(hosts, other.host)
		}
	}

	return OfferRestart(c, first.Name, hosts...)
}

// OfferRestart returns the next step for a unit that is down on some hosts. The command has the unit's suffix, so that its button
// can't lead to a procedure such as `restart nginx`.
func OfferRestart(c model.Cluster, unit string, hosts ...string) model.Advice {
	name := baseline.Short(unit)
	list := strings.Join(hosts, ",")
	canBeTyped := name != unit && model.CheckForm("UNIT", model.KindUnit, unit) == nil && len(list) <= maxTypedHosts
	if !canBeTyped || NeverRestarted(c, hosts[0]).HasUnit(unit) {
		return model.Advise("Repair %s on %s, and start it.", name, nodeList(hosts))
	}
	return model.Offer("Repair "+name+", then type %s.", c.Command("restart", unit, "--"+model.FlagNode, list))
}

// explainByServices gives a failed verdict its cause and its cure, if a comparison or a guard has stopped the roll.
// requested is the service that the roll was to restart, or "".
func explainByServices(v *model.Verdict, c model.Cluster, all []stop, requested string) {
	first := all[0]
	switch check := first.result.Services; {
	case len(check.Lost) > 0:
		var failedHosts []failedHost
		for _, at := range all {
			failedHosts = append(failedHosts, failedHost{at.step.Turn.Node, at.result.Services.Lost})
		}
		v.Next = fixOfLoss(c, failedHosts, requested)
		if loss := check.Lost[0]; loss.Name != requested || loss.Part != baseline.PartServices { // Nothing exempts a requested service.
			v.Report = strings.TrimSpace(v.Report+"\n"+keyFor(check.Lost)) + ".\n"
		}
		QuoteJournal(v, check.Journal)
	case first.step.Guard == turn.StopsTurn && len(check.RestartRisks) > 0:
		v.Account.Wrong = []string{riskClause(check.RestartRisks[0], first.step.Node) + ". It still runs, because alsbot has left it alone"}
		v.Next = fixOfRisk(check.RestartRisks[0], first.step.Node)
	}
}

// journalLine matches an entry as journalctl prints it, or a line in the log of a container or a site. Its last group is the message,
// with its program if there is one.
var journalLine = regexp.MustCompile(`^(?:[A-Z][a-z]{2} +\d+ [0-9:]{8} \S+|\|(?: (?:[\d/]{10}|[A-Z][a-z]{2} \d\d) [0-9:]{8})?) (.*)$`)

// journalLines is how many entries of a journal fit on a phone, below a failure.
const journalLines = 3

// QuoteJournal makes the end of a service's journal the report of a failure. lines may have other output too.
func QuoteJournal(v *model.Verdict, lines []string) {
	heading := "The journal ends with:"
	if slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, "| ") }) {
		heading = "Its log ends with:"
	}
	if entries, _ := LastEntries(lines); len(entries) > 0 {
		v.Report = strings.TrimSpace(heading+"\n  "+strings.Join(entries, "\n  ")+"\n\n"+v.Report) + "\n"
	}
}

// LastEntries returns the end of a journal. The service's own entries are preferred to those of systemd, which only say that it has ended.
// areOwn is false if it has none.
func LastEntries(lines []string) (entries []string, areOwn bool) {
	var all, own []string
	for _, line := range lines {
		m := journalLine.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		entry := printed.Printable(m[1], maxCell)
		all = append(all, entry)
		if !strings.HasPrefix(m[1], "systemd[") {
			own = append(own, entry)
		}
	}

	own = slices.Compact(own) // Each of alsbot's requests repeats the error of a site.
	if len(own) == 0 {
		return all[max(0, len(all)-journalLines):], false
	}
	return own[max(0, len(own)-journalLines):], true
}

// maxReported is how many losses a result names that have failed no host. A host may have hundreds of containers.
const maxReported = 5

// remarkOnServices adds to a verdict what alsbot has started, left out, or couldn't compare.
func remarkOnServices(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results) {
	var started, startedOn []string
	var reported []baseline.Loss
	reportedOn := map[baseline.Loss][]string{}
	seen := Precheck{}

	for _, r := range rs {
		switch {
		case r.Key == stepBaseline.Key:
			seen[r.Node] = r.Services
		case r.Key != stepCompare.Key:
			continue
		}

		if stopped := baseline.HadStopped(seen[r.Node].Baseline, r.Services.Started); r.OK() && len(stopped) > 0 {
			started = append(started, shortNames(stopped)...)
			startedOn = append(startedOn, r.Node)
		}

		for _, loss := range r.Services.Reported {
			if reportedOn[loss] == nil {
				reported = append(reported, loss)
			}
			reportedOn[loss] = append(reportedOn[loss], r.Node)
		}
	}

	if len(started) > 0 {
		v.Account.Touched = append(v.Account.Touched, startedSentence(started, startedOn))
	}

	v.Account.Touched = slices.Concat(v.Account.Touched, retrySentences(rs), revivalSentences(rs))
	isHarmless := func(loss baseline.Loss) bool { return loss.Kind != baseline.Expected }
	harmless := slices.DeleteFunc(slices.Clone(reported), func(loss baseline.Loss) bool { return !isHarmless(loss) })
	reported = append(slices.DeleteFunc(reported, isHarmless), harmless...)

	for i, loss := range reported {
		if more := len(reported) - i; i == maxReported {
			v.Account.Remarks = append(v.Account.Remarks, "There "+prose.IsOrAre(more)+" "+prose.Count(more, "more such change"))
			break
		}
		clause := beginning(loss, loss.Words("on "+nodeList(reportedOn[loss]), "").Clause)
		if isHarmless(loss) {
			v.Account.Remarks = append(v.Account.Remarks, clause)
		} else {
			v.AddRemark(clause, model.Advice{})
		}
	}

	if v.Outcome == model.Succeeded { // A failure has a more urgent result.
		remarkOnRisks(v, c, p, rs, seen)
		v.Account.Remarks = append(v.Account.Remarks, seen.gapClauses(c.NodeNames())...)
	}
}

// retrySentences says which services and containers a roll has restarted because they may have lost a race, and whether that has helped.
func retrySentences(rs model.Results) (sentences []string) {
	var reasons, tried []string
	names, hosts := map[string][]string{}, map[string][]string{}
	for _, r := range rs {
		for _, loss := range r.Services.Retried {
			if slices.Contains(baseline.NamesOf(r.Services.Lost), loss.Name) {
				tried = append(tried, loss.Subject()+" on "+r.Node)
				continue
			}

			reason := loss.Words("", "").Retried
			reasons = append(reasons, reason)
			names[reason] = append(names[reason], baseline.Called(loss.Name))
			hosts[reason] = append(hosts[reason], r.Node)
		}
	}

	for _, reason := range prose.Unique(reasons) {
		restarted := prose.Series(prose.Unique(names[reason]))
		sentences = append(sentences, "Restarted "+restarted+" on "+nodeList(prose.Unique(hosts[reason]))+", which "+reason)
	}
	if len(tried) > 0 {
		sentences = append(sentences, "Tried one restart of "+prose.UpToThree(tried))
	}

	return sentences
}

// revivalSentences says which services a roll has started between its turns or restarted for their sites, and whether that has lasted.
func revivalSentences(rs model.Results) (sentences []string) {
	var services, hosts, tried, apps, sites, siteHosts, triedApps []string
	for _, r := range rs {
		for _, revival := range r.Services.Revivals {
			switch {
			case revival.Service != "" && revival.Lasted:
				apps = append(apps, baseline.Short(revival.Service))
				sites = append(sites, revival.Loss.Subject())
				siteHosts = append(siteHosts, revival.Host)
			case revival.Service != "":
				triedApps = append(triedApps, baseline.Short(revival.Service)+" on "+revival.Host)
			case revival.Lasted:
				services = append(services, revival.Loss.Subject())
				hosts = append(hosts, revival.Host)
			default:
				tried = append(tried, revival.Loss.Subject()+" on "+revival.Host)
			}
		}
	}

	if len(services) > 0 {
		sentences = append(sentences, startedSentence(services, hosts)+" during another host's turn")
	}

	if len(apps) > 0 {
		slices.Sort(siteHosts)
		sentences = append(sentences, "Restarted "+prose.Series(prose.Unique(apps))+" on "+nodeList(prose.Unique(siteHosts))+
			", which brought "+prose.Series(prose.Unique(sites))+" back")
	}

	if len(tried) > 0 {
		sentences = append(sentences, "Tried one start of "+prose.UpToThree(tried))
	}
	if len(triedApps) > 0 {
		sentences = append(sentences, "Tried one restart of "+prose.UpToThree(prose.Unique(triedApps)))
	}

	return sentences
}

func startedSentence(services, hosts []string) string {
	return "Started " + prose.Series(prose.Unique(services)) + ", which had stopped on " + nodeList(prose.Unique(hosts))
}

// remarkOnRisks says which restarts and reboots were left out, in a turn or already in the plan. hadTurn has the hosts with a turn.
func remarkOnRisks(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results, hadTurn Precheck) {
	withheld := map[string]bool{}
	for _, r := range rs {
		withheld[r.Node] = withheld[r.Node] || r.Reboot.State == turn.Withheld
	}

	found := RisksMet(rs).Findings(c.NodeNames(), func(host string, _ baseline.RestartRisk) string {
		if withheld[host] {
			return "The reboot was left out there"
		}
		return "alsbot has left it alone"
	})

	hadNoTurn := func(host string) bool {
		_, had := hadTurn[host]
		return !had
	}

	for _, f := range p.Findings {
		if strings.HasPrefix(f.Key, riskPrefix) && slices.ContainsFunc(f.Subjects, hadNoTurn) {
			found = append(found, f)
		}
	}

	for _, f := range found[:min(len(found), model.MaxProblems)] {
		v.AddRemark(f.Text, f.Fix)
	}
}
