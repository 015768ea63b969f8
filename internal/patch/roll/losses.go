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

// This file describes what happened to the services of the hosts, and what to do about it.

// failedHost is a host with the losses that fail it.
type failedHost struct {
	host string
	lost []baseline.Loss
}

// LostClause says which services, ports, mounts or sites no longer work on a host. It describes the first loss, and only names the
// others. where is "on web1", or "there". The clause may begin with a name that must keep its spelling.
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

// lostSentence says what no longer works on a host that failed in a roll, such as a service or a site, and when that began.
// check is the comparison with the host's earlier state, its baseline, and must contain at least one loss.
func lostSentence(host string, check baseline.Check) string {
	first := check.Lost[0]
	switch {
	// The site failed while the roll worked on other hosts, which Beside names.
	case first.IsOfSite() && len(check.Beside) > 0:
		sentence := asSentenceStart(first, LostClause("on "+host, check.Lost))
		return sentence + ". That began while the roll was at work on " + nodeList(check.Beside)
	// Relapsed means that the loss came before or after the roll's work on this host, and not during it.
	case !check.Relapsed, first.IsOfSite():
		return asSentenceStart(first, LostClause("on "+host, check.Lost))
	case check.Baseline != nil: // Only the check of a host that waits for its turn has both a baseline and losses.
		return asSentenceStart(first, baseline.Called(first.Name)) + " failed on " + host + " while the roll was at work on other hosts"
	case first.Kind == baseline.Failed, first.Kind == baseline.Stopped:
		return asSentenceStart(first, baseline.Called(first.Name)) + " went down on " + host + " after its turn"
	}

	return host + " had passed its turn, but " + LostClause("there", check.Lost)
}

// asSentenceStart makes a clause about something that stopped working fit to begin a sentence. A message would capitalize the name of a
// service at the start of a sentence, so "nginx …" becomes "The service nginx …". Mounts and other units keep their spelling.
func asSentenceStart(loss baseline.Loss, clause string) string {
	isOtherUnit := loss.Part == baseline.PartUnits && !loss.IsOfService()
	switch {
	case loss.Kind == baseline.Unreadable, loss.Kind == baseline.Silent:
		return clause
	case loss.IsOfService() && !baseline.IsContainer(loss.Name):
		return "The service " + clause
	case loss.Part == baseline.PartMounts, isOtherUnit:
		return clause
	}
	return prose.Capitalized(clause)
}

// configHint says which setting of the config would let a roll go on despite the first of some losses, such as a stopped service.
// That is a longer roll.observe, or an entry in roll.ignore. If all losses are web sites, the setting covers all of them.
func configHint(lost []baseline.Loss) string {
	words := lost[0].Words("", "")
	if words.Key == baseline.Observe {
		return "To let rolls wait longer, raise roll.observe"
	}

	entries := []string{words.Entry}
	if baseline.OnlySites(lost) {
		for _, loss := range lost[1:] {
			entries = append(entries, loss.Words("", "").Entry)
		}
	}
	return "If that is no fault, add " + english.WordSeries(prose.Unique(entries), "and") + " to roll.ignore"
}

// fixOfLoss tells a person what to do about the first thing that stopped working on the first failed host, such as a service or a port.
// restarted is a service whose restart just failed, or "". If the advice is a restart, it covers all failed hosts that lost that service.
func fixOfLoss(c model.Cluster, failedHosts []failedHost, restarted string) model.Advice {
	host := failedHosts[0].host
	first := failedHosts[0].lost[0]
	words := first.Words("", host)
	isExistingContainer := baseline.IsContainer(first.Name) && first.Kind != baseline.Missing
	isSiteWithLog := first.IsOfSite() && first.HasLog()
	switch {
	case isExistingContainer, isSiteWithLog:
		fix := fixOf(words).Or(model.Advise("Repair %s on %s.", baseline.Called(first.Name), host))
		return fix.And(model.OfferTo("read its log", c.Command("logs", first.Name, "--"+model.FlagNode, host)))
	// This kind of loss has advice of its own.
	case words.Fix != "":
		return fixOf(words)
	case first.Kind == baseline.PortClosed && baseline.Unsafe.HasUnit(first.Name): // Docker listens for its containers.
		return model.Advise("Start what has served port %d on %s.", first.Port, host)
	case first.Name == restarted:
		name := baseline.Short(restarted)
		return model.Offer("To read the log, type %s. Then repair "+name+".", c.Command("logs", name, "--"+model.FlagNode, host))
	}

	isSameLoss := func(loss baseline.Loss) bool { return loss.Name == first.Name }
	var hosts []string
	for _, other := range failedHosts {
		if slices.ContainsFunc(other.lost, isSameLoss) {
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
	hasSuffix := name != unit
	canBeTyped := hasSuffix && model.CheckForm("UNIT", model.KindUnit, unit) == nil && len(list) <= maxTypedHosts
	if !canBeTyped || NeverRestarted(c, hosts[0]).HasUnit(unit) {
		return model.Advise("Repair %s on %s, and start it.", name, nodeList(hosts))
	}
	return model.Offer("Repair "+name+", then type %s.", c.Command("restart", unit, "--"+model.FlagNode, list))
}

// explainByServices adds the cause and the fix to a failed verdict, if the roll stopped because of a host's services. Either something
// that worked before no longer does, or a service wouldn't have survived its restart, for example because its config is broken.
// allStops contains the step at which each unfinished host stopped, and must not be empty. requested is the service that the roll was to
// restart, or "".
func explainByServices(v *model.Verdict, c model.Cluster, allStops []stop, requested string) {
	first := allStops[0]
	check := first.result.Services
	switch {
	case len(check.Lost) > 0:
		var failedHosts []failedHost
		for _, stopped := range allStops {
			failedHosts = append(failedHosts, failedHost{host: stopped.step.Turn.Node, lost: stopped.result.Services.Lost})
		}
		v.Next = fixOfLoss(c, failedHosts, requested)

		// No setting of the config lets a roll accept the loss of the requested service.
		lostRequested := check.Lost[0].Name == requested && check.Lost[0].Part == baseline.PartServices
		if !lostRequested {
			v.LastResort = configHint(check.Lost) + "."
		}
		QuoteJournal(v, check.Journal)
	case first.step.Guard == turn.StopsTurn && len(check.RestartRisks) > 0:
		risk := check.RestartRisks[0]
		v.Account.Wrong = []string{riskClause(risk, first.step.Node) + ". It still runs, because alsbot has left it alone"}
		v.Next = fixOfRisk(risk, first.step.Node)
	}
}

// journalLine matches an entry as journalctl prints it, or a line in the log of a container or a site. Its last group is the message,
// with its program if there is one.
var journalLine = regexp.MustCompile(`^(?:[A-Z][a-z]{2} +\d+ [0-9:]{8} \S+|\|(?: (?:[\d/]{10}|[A-Z][a-z]{2} \d\d) [0-9:]{8})?) (.*)$`)

// journalLines is how many entries of a journal fit on a phone, below a failure.
const journalLines = 3

// QuoteJournal puts the end of a service's journal, or of the log of a container or a site, at the top of a verdict's report.
// lines may contain other output too.
func QuoteJournal(v *model.Verdict, lines []string) {
	heading := "The journal ends with:"
	isLog := slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, "| ") })
	if isLog {
		heading = "Its log ends with:"
	}

	if entries, _ := LastEntries(lines); len(entries) > 0 {
		v.Report = strings.TrimSpace(heading+"\n  "+strings.Join(entries, "\n  ")+"\n\n"+v.Report) + "\n"
	}
}

// LastEntries returns the last few entries of a journal. It prefers the service's own entries to those of systemd, which only say
// that the service ended. areOwn is false if the journal contains no entry of the service itself.
func LastEntries(lines []string) (entries []string, areOwn bool) {
	var allEntries, ownEntries []string
	for _, line := range lines {
		match := journalLine.FindStringSubmatch(line)
		if match == nil {
			continue
		}

		entry := printed.Printable(match[1], maxCell)
		allEntries = append(allEntries, entry)
		if !strings.HasPrefix(match[1], "systemd[") {
			ownEntries = append(ownEntries, entry)
		}
	}

	ownEntries = slices.Compact(ownEntries) // Each of alsbot's requests repeats the error of a site.
	if len(ownEntries) == 0 {
		return allEntries[max(0, len(allEntries)-journalLines):], false
	}
	return ownEntries[max(0, len(ownEntries)-journalLines):], true
}

// maxReported is how many harmless losses, which failed no host, a verdict names. A host may have hundreds of containers.
const maxReported = 5

// remarkOnServices adds notes about the hosts' services to the verdict of a roll. They say which services alsbot started or restarted,
// and which changes it saw that failed no host. After a success they also say which restarts it left out, and what it couldn't check.
func remarkOnServices(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results) {
	var started, startedOn []string
	var reported []baseline.Loss
	reportedOn := map[baseline.Loss][]string{}
	baselines := Precheck{}

	for _, result := range rs {
		// Only two steps inspect a host: one notes its services before the work (the baseline), and one compares them afterwards.
		if result.Key != stepBaseline.Key && result.Key != stepCompare.Key {
			continue
		}

		host := result.Node
		if result.Key == stepBaseline.Key {
			baselines[host] = result.Services
		}

		stopped := baseline.HadStopped(baselines[host].Baseline, result.Services.Started)
		if result.OK() && len(stopped) > 0 {
			started = append(started, shortNames(stopped)...)
			startedOn = append(startedOn, host)
		}

		for _, loss := range result.Services.Reported {
			if reportedOn[loss] == nil {
				reported = append(reported, loss)
			}
			reportedOn[loss] = append(reportedOn[loss], host)
		}
	}

	if len(started) > 0 {
		v.Account.Touched = append(v.Account.Touched, startedSentence(started, startedOn))
	}
	v.Account.Touched = slices.Concat(v.Account.Touched, retrySentences(rs), revivalSentences(rs))
	remarkOnReportedLosses(v, reported, reportedOn)

	if v.Outcome == model.Succeeded { // After a failure, people have more urgent things to read.
		remarkOnRisks(v, c, p, rs, baselines)
		v.Account.Remarks = append(v.Account.Remarks, baselines.gapClauses(c.NodeNames())...)
	}
}

// remarkOnReportedLosses adds remarks about the changes that failed no host, such as a service that moved to another host. hostsOf
// contains the hosts of each change. The kind Expected is a site that is down because its back end moved or was switched off.
// Those come first, and are warnings.
func remarkOnReportedLosses(v *model.Verdict, losses []baseline.Loss, hostsOf map[baseline.Loss][]string) {
	var expected, harmless []baseline.Loss
	for _, loss := range losses {
		if loss.Kind == baseline.Expected {
			expected = append(expected, loss)
		} else {
			harmless = append(harmless, loss)
		}
	}

	for i, loss := range slices.Concat(expected, harmless) {
		if i == maxReported {
			more := len(losses) - i
			v.Account.Remarks = append(v.Account.Remarks, "There "+prose.IsOrAre(more)+" "+prose.Count(more, "more such change"))
			break
		}

		clause := asSentenceStart(loss, loss.Words("on "+nodeList(hostsOf[loss]), "").Clause)
		if loss.Kind == baseline.Expected {
			v.AddRemark(clause, model.Advice{})
		} else {
			v.Account.Remarks = append(v.Account.Remarks, clause)
		}
	}
}

// retrySentences says which services and containers a roll restarted once, because they may have started before their address or mount
// was ready. It also says whether the restart helped.
func retrySentences(rs model.Results) (sentences []string) {
	var reasons, inVain []string
	namesByReason, hostsByReason := map[string][]string{}, map[string][]string{}
	for _, result := range rs {
		for _, loss := range result.Services.Retried {
			isStillLost := slices.Contains(baseline.NamesOf(result.Services.Lost), loss.Name)
			if isStillLost {
				inVain = append(inVain, loss.Subject()+" on "+result.Node)
				continue
			}

			reason := loss.Words("", "").Retried
			reasons = append(reasons, reason)
			namesByReason[reason] = append(namesByReason[reason], baseline.Called(loss.Name))
			hostsByReason[reason] = append(hostsByReason[reason], result.Node)
		}
	}

	for _, reason := range prose.Unique(reasons) {
		restarted := prose.Series(prose.Unique(namesByReason[reason]))
		sentences = append(sentences, "Restarted "+restarted+" on "+nodeList(prose.Unique(hostsByReason[reason]))+", which "+reason)
	}
	if len(inVain) > 0 {
		sentences = append(sentences, "Tried one restart of "+prose.UpToThree(inVain))
	}

	return sentences
}

// revivalSentences describes the repairs that a roll tried by itself, its revivals, and whether they lasted. There are two kinds.
// It started a service that had stopped while the roll worked on another host, or it restarted the service behind a failed web site.
func revivalSentences(rs model.Results) (sentences []string) {
	var started, startedOn, startedInVain []string
	var restarted, restartedOn, restartedInVain, recoveredSites []string
	for _, result := range rs {
		for _, revival := range result.Services.Revivals {
			isForSite := revival.Service != ""
			switch {
			case isForSite && revival.Lasted:
				restarted = append(restarted, baseline.Short(revival.Service))
				recoveredSites = append(recoveredSites, revival.Loss.Subject())
				restartedOn = append(restartedOn, revival.Host)
			case isForSite:
				restartedInVain = append(restartedInVain, baseline.Short(revival.Service)+" on "+revival.Host)
			case revival.Lasted:
				started = append(started, revival.Loss.Subject())
				startedOn = append(startedOn, revival.Host)
			default:
				startedInVain = append(startedInVain, revival.Loss.Subject()+" on "+revival.Host)
			}
		}
	}

	if len(started) > 0 {
		sentences = append(sentences, startedSentence(started, startedOn)+" during another host's turn")
	}

	if len(restarted) > 0 {
		slices.Sort(restartedOn)
		sentences = append(sentences, "Restarted "+prose.Series(prose.Unique(restarted))+" on "+nodeList(prose.Unique(restartedOn))+
			", which brought "+prose.Series(prose.Unique(recoveredSites))+" back")
	}

	if len(startedInVain) > 0 {
		sentences = append(sentences, "Tried one start of "+prose.UpToThree(startedInVain))
	}
	if len(restartedInVain) > 0 {
		sentences = append(sentences, "Tried one restart of "+prose.UpToThree(prose.Unique(restartedInVain)))
	}

	return sentences
}

func startedSentence(services, hosts []string) string {
	return "Started " + prose.Series(prose.Unique(services)) + ", which had stopped on " + nodeList(prose.Unique(hosts))
}

// remarkOnRisks adds remarks about the restarts and reboots that alsbot left out because something wouldn't have come back, such as a
// service with a broken config. It found those risks either while it worked on a host, or already when it planned.
// baselines has an entry for each host that the roll worked on.
func remarkOnRisks(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results, baselines Precheck) {
	rebootWithheld := map[string]bool{}
	for _, result := range rs {
		if result.Reboot.State == turn.Withheld {
			rebootWithheld[result.Node] = true
		}
	}

	findings := RisksMet(rs).Findings(c.NodeNames(), func(host string, _ baseline.RestartRisk) string {
		if rebootWithheld[host] {
			return "The reboot was left out there"
		}
		return "alsbot has left it alone"
	})

	// The risks of a host without a turn appear only in the plan.
	hadNoTurn := func(host string) bool {
		_, hadTurn := baselines[host]
		return !hadTurn
	}
	for _, finding := range p.Findings {
		if strings.HasPrefix(finding.Key, riskPrefix) && slices.ContainsFunc(finding.Subjects, hadNoTurn) {
			findings = append(findings, finding)
		}
	}

	for _, finding := range findings[:min(len(findings), model.MaxProblems)] {
		v.AddRemark(finding.Text, finding.Fix)
	}
}
