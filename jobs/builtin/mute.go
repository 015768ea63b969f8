package builtin

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/internal/health/problem"
	"alsbot/internal/model"
	"alsbot/internal/notify/announce"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/span"
	"alsbot/internal/text/when"
	"alsbot/jobs/access"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
	"alsbot/store"
)

var muteCommand = definition{reply: call.mute, effect: model.Change, op: model.Operation{
	Name: "mute", Overridable: true,
	Summary: "make a problem known, so that nobody is called for it until a date",
	Listing: model.HelpListing{Topic: model.TopicCheck, Rank: 36, Text: "silence a known problem"},
	Detail: "`problems`, Home and the daily report list each mute in a plain line. Alerts, webhooks and monitoring are quiet about it. " +
		"A mute lasts a year at most, and changes no check of a roll.\n" +
		"A host's name stands for its absence and what follows from that, and may be muted beforehand. " +
		"While a muted host doesn't answer, scheduled runs leave it out.",
	Example: "mute web1 --for 14d @prod",
	Params: []model.Param{{Name: "SUBJECT", Kind: model.KindSubject, Many: true,
		Help: "a host, or a subject that `problems` lists; a part of a subject will do if only one has it"}},
	Flags: []model.Flag{
		{Name: flagFor, Kind: model.KindDuration, Help: "for how long: 14d, 36h"},
		{Name: flagUntil, Kind: model.KindTime, Help: `until when: "Monday", "1 Mar"`},
		{Name: flagUntilSolved, Help: "until the problem is solved, and for 14 days at most"},
	},
}}

var unmuteCommand = definition{reply: call.unmute, effect: model.Change, op: model.Operation{
	Name: "unmute", Overridable: true,
	Summary: "end a mute",
	Listing: model.HelpListing{Topic: model.TopicCheck, Rank: 37, Text: "end a mute"},
	Detail:  "If the problem is still there, it gets a new alert.",
	Example: "unmute web1 @prod",
	Params:  []model.Param{{Name: "SUBJECT", Kind: model.KindSubject, Many: true, Help: "what was muted"}},
}}

const (
	flagFor         = "for"
	flagUntil       = "until"
	flagUntilSolved = "until-solved"
)

// longestUntilSolved limits a mute that ends with its problem.
const longestUntilSolved = 14 * 24 * time.Hour

// subject is something that can be muted.
type subject struct {
	cluster, name string
	kind          problem.Kind
	isHost        bool      // The subject is a plain host, and stands for the host's absence.
	isPresent     bool      // The list of problems contains the subject now.
	now           time.Time // now is in the cluster's time zone.
}

func (s subject) String() string {
	if s.cluster == problemstore.Itself {
		return s.name
	}
	return s.name + " @" + s.cluster
}

// effectOfMute returns a blank and a sentence about what a mute of the subject does besides silencing it, or "".
func (s subject) effectOfMute() string {
	if s.isHost {
		return " While it doesn't answer, scheduled runs leave it out."
	}
	return ""
}

// muteScope returns the clusters on which the person may mute. mayMuteOwn is true if the person may also mute the problems of alsbot
// itself, which needs a call without a name from an operator of every cluster.
func (c call) muteScope(ctx context.Context) (operated access.Clusters, mayMuteOwn bool, err error) {
	operated, err = c.operated(ctx)
	if err != nil {
		return nil, false, err
	}
	return operated, c.named() == "" && len(operated) == len(c.Config.Clusters), nil
}

// mute answers `mute`, which silences the alerts about a host or a problem for some time, as in `mute db1:disk --for 14d`.
// It mutes all subjects that the command names, or none.
func (c call) mute(ctx context.Context) (reply.Answer, error) {
	operated, mayMuteOwn, err := c.muteScope(ctx)
	if err != nil {
		return reply.Answer{}, err
	}
	if err := c.refuseBareDuration(); err != nil {
		return reply.Answer{}, err
	}

	var sentences []string
	var chosen []subject
	err = c.Store.Update(ctx, func(tx store.Tx) error {
		sentences = nil
		lists, err := c.problemsOfClusters(tx, operated)
		if err != nil {
			return err
		}
		chosen, err = c.choose(mutable(lists, mayMuteOwn), "problem or host")
		if err != nil {
			return err
		}

		for _, muted := range chosen {
			sentence, err := c.muteOne(tx, muted)
			if err != nil {
				return err
			}
			sentences = append(sentences, sentence)
		}
		return nil
	})
	if err != nil {
		return reply.Answer{}, err
	}

	return reply.Answer{Text: model.IconKnown + " " + strings.Join(sentences, "\n"), Follows: c.arePostedHere(chosen)}, nil
}

// refuseBareDuration refuses a call such as `mute web1 14d`, whose last word is a duration without --for. It suggests the right command.
func (c call) refuseBareDuration() error {
	last := len(c.req.Args) - 1
	if last < 1 || len(c.req.Flags) > 0 {
		return nil
	}
	isDuration := model.CheckValue("", model.KindDuration, c.req.Args[last]) == nil
	if !isDuration {
		return nil
	}

	meant := c.req
	meant.Args = c.req.Args[:last]
	return &model.Refusal{Text: needsEnd, Next: muteExample(meant, c.req.Args[last])}
}

// muteOne silences the alerts about one subject, such as the host `web1` or the problem `db1:disk`. It records and posts the mute, and
// returns a sentence for the answer.
func (c call) muteOne(tx store.Tx, s subject) (sentence string, err error) {
	until, err := c.muteEnd(s)
	if err != nil {
		return "", err
	}

	mute := problemstore.Mute{Until: until.UTC(), By: c.By.Name(), Kind: string(s.kind), EndsWhenSolved: c.req.Has(flagUntilSolved)}
	if err := problemstore.PutMute(tx, s.cluster, s.name, mute, s.now); err != nil {
		return "", err
	}

	lasts := "until "
	if mute.EndsWhenSolved {
		lasts = "until it is solved, and at most until "
	}
	sentence = fmt.Sprintf("%s is muted %s%s.", s, lasts, when.Full(until.In(s.now.Location())))
	return sentence + s.effectOfMute(), c.noteMute(tx, "muted", s, lasts+prose.Written(until))
}

// mutable returns the subjects that `mute` can silence: the hosts of some clusters, and the names of their problems, such as `db1:disk`.
// lists contains the problems of each cluster. The problems of alsbot itself are included only if withOwn is true.
func mutable(lists []problem.List, withOwn bool) (subjects []subject) {
	for _, list := range lists {
		cluster, now := list.Facts.Cluster, list.Facts.Now
		if cluster == problemstore.Itself && !withOwn {
			continue
		}

		indexOf := map[string]int{} // the position in subjects, by name
		for _, host := range list.Facts.Hosts {
			indexOf[host] = len(subjects)
			subjects = append(subjects, subject{cluster: cluster, name: host, kind: problem.HostDown, isHost: true, now: now})
		}

		for _, p := range list.All {
			isPresent := p.Kind != problem.IdleMute // An IdleMute entry only lists a mute whose subject has no problem now.
			if i, isListed := indexOf[p.Subject]; isListed {
				subjects[i].isPresent = subjects[i].isPresent || isPresent
				continue
			}

			// A schedule will solve such a problem in time, or people chose the state, as with a freeze.
			isIntended := p.Level == problem.OnPlan || p.Level == problem.Chosen
			if !isIntended && p.Kind != problem.UnknownState {
				indexOf[p.Subject] = len(subjects)
				subjects = append(subjects, subject{cluster: cluster, name: p.Subject, kind: p.Kind, isPresent: isPresent, now: now})
			}
		}
	}
	return subjects
}

const needsEnd = "Nothing changed: a mute needs either --for or --until, or else --until-solved"

// muteExample returns the advice to type a mute again, with a duration as --for and no other flag.
func muteExample(mute model.Request, duration string) model.Advice {
	mute.Flags = map[string][]string{flagFor: {duration}}
	return model.Advise("Type, for example, %s", model.Typed(mute.Command()))
}

// muteEnd returns when the mute of a host or a problem ends, from --for, --until or --until-solved. It refuses a problem that can't be
// muted, and an end that is past or more than a year away.
func (c call) muteEnd(s subject) (until time.Time, err error) {
	example := muteExample(c.req, "14d")
	endFlags := 0
	for _, flag := range []string{flagFor, flagUntil, flagUntilSolved} {
		if c.req.Has(flag) {
			endFlags++
		}
	}

	switch {
	case !s.kind.CanBeMuted():
		return until, &model.Refusal{Text: "Nothing changed: " + model.Code(s.name) + " can't be muted, because only a person can end it",
			Next: model.Advise("To see the next step, type %s", model.Typed("problems"))}
	case endFlags != 1:
		return until, &model.Refusal{Text: needsEnd, Next: example, Input: model.FlagInput(flagFor)}
	case c.req.Has(flagUntilSolved) && !s.isPresent:
		return until, &model.Refusal{Text: "Nothing changed: " + model.Code(s.name) + " has no problem now, so none can be solved",
			Next: example}
	}

	switch {
	case c.req.Has(flagUntilSolved):
		until = s.now.Add(longestUntilSolved).Truncate(time.Minute)
	case c.req.Has(flagUntil):
		if until, err = policy.FlagTime(c.req, flagUntil, when.End, s.now); err != nil {
			return until, err
		}
	default:
		duration, _ := span.ParseDuration(c.req.Flag(flagFor)) // The parser has checked it.
		until = s.now.Add(duration).Truncate(time.Minute)
	}

	end := model.FlagInput(flagFor)
	if c.req.Has(flagUntil) {
		end = model.FlagInput(flagUntil)
	}

	if !until.After(s.now) {
		return until, &model.Refusal{Text: "Nothing changed: that mute would have ended already", Next: example, Input: end}
	}
	if until.After(s.now.AddDate(1, 0, 1)) {
		return until, &model.Refusal{Text: "Nothing changed: a mute lasts a year at most", Next: example, Input: end}
	}
	return until, nil
}

// choose returns the hosts or problems that the arguments of `mute` or `unmute` name, one for each word. It refuses a word that fits none
// of the subjects, or several. noun is what the refusal calls a subject, such as "mute".
func (c call) choose(subjects []subject, noun string) (chosen []subject, err error) {
	for _, word := range prose.Unique(c.req.Args) {
		fitting := subjectsFitting(subjects, word)
		switch {
		case len(fitting) == 1:
			chosen = append(chosen, fitting[0])
		case len(fitting) > 1:
			return nil, &model.Refusal{Text: fmt.Sprintf("Nothing changed: %s fits %d subjects", model.Code(word), len(fitting)),
				Next: model.Advise("Type one of: %s", c.choices(fitting))}
		case len(subjects) == 0:
			return nil, &model.Refusal{Text: "Nothing changed: there is no " + noun + " on the clusters that you operate",
				Next: model.Advise("To see the problems, type %s", model.Typed("problems"))}
		default:
			slices.SortStableFunc(subjects, func(a, b subject) int { return rankOf(a) - rankOf(b) })
			return nil, &model.Refusal{Text: "Nothing changed: there is no " + noun + " " + model.Code(word) +
				" on the clusters that you operate",
				Next: model.Advise("Type one of: %s", c.choices(subjects))}
		}
	}

	return chosen, nil
}

// subjectsFitting returns the hosts or problems whose name is word. If there are none, it returns those whose name contains word as a whole
// part between colons, in upper or lower case. For example, `disk` fits `db1:disk`.
func subjectsFitting(subjects []subject, word string) []subject {
	var exact, partial []subject
	for _, s := range subjects {
		if s.name == word {
			exact = append(exact, s)
		} else if strings.Contains(":"+strings.ToLower(s.name)+":", ":"+strings.ToLower(word)+":") {
			partial = append(partial, s)
		}
	}

	if len(exact) > 0 {
		return exact
	}
	return partial
}

// rankOf returns the sort key for the suggestions of `mute`. It puts problems before hosts, of which there may be many.
func rankOf(s subject) int {
	if s.isHost {
		return 1
	}
	return 0
}

// choices returns the typed `mute` or `unmute` command once for each of some hosts or problems, so that the person can pick one.
// Each command has that subject as its only argument, and names its cluster.
func (c call) choices(subjects []subject) (commands []model.Typed) {
	for _, s := range subjects {
		req := c.req
		req.Args = []string{s.name}
		req.Cluster = s.cluster
		req.Group = ""
		commands = append(commands, model.Typed(req.Command()))
	}
	return commands
}

// noteMute writes a mute or its end to the audit log. It also posts it in the cluster's channel, because a mute silences that channel
// for everybody. action is "muted" or "unmuted", and until describes when the mute ends, or is "".
func (c call) noteMute(tx store.Tx, action string, s subject, until string) error {
	detail := strings.TrimSpace(s.name + " " + until)
	if c.req.Reason != "" {
		detail += ": " + c.req.Reason
	}
	if err := auditlog.Note(tx, auditlog.Entry{By: c.By, Action: action, Cluster: s.cluster, Detail: detail}); err != nil {
		return err
	}

	message := runs.Outgoing{Kind: runs.PostChannel, Cluster: s.cluster, Solved: true,
		Text: strings.TrimSpace(fmt.Sprintf("%s %s has %s %s %s", model.IconKnown, c.By.Name(), action, s, until)) + "." + s.effectOfMute()}
	if cluster, _ := c.Config.Cluster(s.cluster); cluster.Channel != "" {
		return runs.Post(tx, message)
	}
	// A problem of alsbot itself belongs to no cluster.
	if s.cluster == problemstore.Itself {
		return announce.Everywhere(tx, c.Config, message)
	}
	return nil
}

// arePostedHere reports whether noteMute posts the news about all subjects in the channel in which the command was typed.
func (c call) arePostedHere(subjects []subject) bool {
	return !slices.ContainsFunc(subjects, func(s subject) bool {
		cluster, _ := c.Config.Cluster(s.cluster)
		return !c.isTypedIn(cluster.Channel)
	})
}

// unmute answers `unmute`. It ends all mutes that the call names, or none.
func (c call) unmute(ctx context.Context) (reply.Answer, error) {
	operated, mayMuteOwn, err := c.muteScope(ctx)
	if err != nil {
		return reply.Answer{}, err
	}

	clusters := namesOf(operated)
	if mayMuteOwn {
		clusters = append(clusters, problemstore.Itself)
	}

	var sentences []string
	var chosen []subject
	err = c.Store.Update(ctx, func(tx store.Tx) error {
		sentences = nil
		muted, err := mutedSubjects(tx, clusters)
		if err != nil {
			return err
		}
		chosen, err = c.choose(muted, "mute")
		if err != nil {
			return err
		}

		for _, s := range chosen {
			if err := problemstore.DeleteMute(tx, s.cluster, s.name); err != nil {
				return err
			}
			if err := c.noteMute(tx, "unmuted", s, ""); err != nil {
				return err
			}
			sentences = append(sentences, s.String()+" is no longer muted.")
		}
		return nil
	})
	if err != nil {
		return reply.Answer{}, err
	}

	return reply.Answer{Text: strings.Join(sentences, "\n"), Follows: c.arePostedHere(chosen)}, nil
}

// mutedSubjects returns the hosts and problems that are muted on some clusters now. Only their cluster and their name are set.
func mutedSubjects(tx store.Tx, clusters []string) (muted []subject, err error) {
	for _, cluster := range clusters {
		mutes, err := problemstore.Mutes(tx, cluster, time.Now())
		if err != nil {
			return nil, err
		}
		for _, name := range slices.Sorted(maps.Keys(mutes)) {
			muted = append(muted, subject{cluster: cluster, name: name})
		}
	}
	return muted, nil
}
