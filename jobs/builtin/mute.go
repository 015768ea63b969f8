package builtin

import (
	"context"
	"errors"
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

const flagFor, flagUntil, flagUntilSolved = "for", "until", "until-solved"

// longestUntilSolved limits a mute that ends with its problem.
const longestUntilSolved = 14 * 24 * time.Hour

// subject is something that can be muted.
type subject struct {
	cluster, name string
	kind          problem.Kind
	// isHost is true for the absence of a plain host, and isPresent if the list has the problem now.
	isHost, isPresent bool
	now               time.Time // now is in the cluster's zone.
}

func (s subject) String() string {
	if s.cluster == problemstore.Itself {
		return s.name
	}
	return s.name + " @" + s.cluster
}

// muteScope returns the clusters on which the person may mute. mayMuteOwn is true if those are all, as alsbot's own problems demand.
func (c call) muteScope(ctx context.Context) (operated access.Clusters, mayMuteOwn bool, err error) {
	operated, err = c.operated(ctx)
	return operated, c.named() == "" && len(operated) == len(c.Config.Clusters), err
}

func (c call) mute(ctx context.Context) (reply.Answer, error) {
	operated, mayMuteOwn, err := c.muteScope(ctx)
	if err != nil {
		return reply.Answer{}, err
	}
	if last := len(c.req.Args) - 1; last > 0 && len(c.req.Flags) == 0 && model.CheckValue("", model.KindDuration, c.req.Args[last]) == nil {
		meant := c.req
		meant.Args = c.req.Args[:last]
		return reply.Answer{}, &model.Refusal{Text: needsEnd, Next: exampleOf(meant, c.req.Args[last])}
	}
	var said []string
	err = c.Store.Update(ctx, func(tx store.Tx) error {
		said = nil
		lists, err := c.listsOf(tx, operated)
		if err != nil {
			return err
		}
		chosen, err := c.choose(mutable(lists, mayMuteOwn), "problem or host")
		if err != nil {
			return err
		}

		for _, s := range chosen {
			sentence, err := c.muteOne(tx, s)
			if err != nil {
				return err
			}
			said = append(said, sentence)
		}
		return nil
	})
	return reply.Answer{Text: model.IconKnown + " " + strings.Join(said, "\n")}, err
}

// muteOne mutes a subject, and says so.
func (c call) muteOne(tx store.Tx, s subject) (sentence string, err error) {
	until, err := c.muteEnd(s)
	if err != nil {
		return "", err
	}

	m := problemstore.Mute{Until: until.UTC(), By: c.By.Name(), Kind: string(s.kind), EndsWhenSolved: c.req.Has(flagUntilSolved)}
	if err := problemstore.PutMute(tx, s.cluster, s.name, m, s.now); err != nil {
		return "", err
	}

	lasts := "until "
	if m.EndsWhenSolved {
		lasts = "until it is solved, and at most until "
	}
	sentence = fmt.Sprintf("%s is muted %s%s.", s, lasts, when.Full(until.In(s.now.Location())))
	if s.isHost {
		sentence += " While it doesn't answer, scheduled runs leave it out."
	}
	return sentence, c.noteMute(tx, "muted", s, lasts+prose.Written(until))
}

// mutable returns the subjects of some lists' problems, and their hosts.
func mutable(lists []problem.List, withOwn bool) (all []subject) {
	for _, l := range lists {
		if l.Facts.Cluster == problemstore.Itself && !withOwn {
			continue
		}

		at := map[string]int{}
		for _, host := range l.Facts.Hosts {
			at[host] = len(all)
			all = append(all, subject{cluster: l.Facts.Cluster, name: host, kind: problem.HostDown, isHost: true, now: l.Facts.Now})
		}

		for _, p := range l.All {
			one := subject{cluster: l.Facts.Cluster, name: p.Subject, kind: p.Kind, isPresent: p.Kind != problem.IdleMute, now: l.Facts.Now}
			if i, isListed := at[p.Subject]; isListed {
				all[i].isPresent = all[i].isPresent || one.isPresent
			} else if p.Level != problem.OnPlan && p.Level != problem.Chosen && p.Kind != problem.UnknownState {
				at[p.Subject] = len(all)
				all = append(all, one)
			}
		}
	}
	return all
}

const needsEnd = "Nothing changed: a mute needs either --for or --until, or else --until-solved"

func exampleOf(mute model.Request, lasts string) model.Advice {
	mute.Flags = map[string][]string{flagFor: {lasts}}
	return model.Advise("Type, for example, %s", model.Typed(mute.Command()))
}

// muteEnd reads --for, --until or --until-solved.
func (c call) muteEnd(s subject) (until time.Time, err error) {
	again := exampleOf(c.req, "14d")
	ends := slices.DeleteFunc([]string{flagFor, flagUntil, flagUntilSolved}, func(flag string) bool { return !c.req.Has(flag) })

	switch {
	case !s.kind.CanBeMuted():
		return until, &model.Refusal{Text: "Nothing changed: " + model.Code(s.name) + " can't be muted, because only a person can end it",
			Next: model.Advise("To see the next step, type %s", model.Typed("problems"))}
	case len(ends) != 1:
		return until, &model.Refusal{Text: needsEnd, Next: again}
	case c.req.Has(flagUntilSolved) && !s.isPresent:
		return until, &model.Refusal{Text: "Nothing changed: " + model.Code(s.name) + " has no problem now, so none can be solved", Next: again}
	case c.req.Has(flagUntilSolved):
		until = s.now.Add(longestUntilSolved).Truncate(time.Minute)
	case c.req.Has(flagUntil):
		until, err = policy.FlagTime(c.req, flagUntil, when.End, s.now)
	default:
		lasts, _ := span.ParseDuration(c.req.Flag(flagFor)) // The parser has checked it.
		until = s.now.Add(lasts).Truncate(time.Minute)
	}
	switch {
	case err != nil:
	case !until.After(s.now):
		err = &model.Refusal{Text: "Nothing changed: that mute would have ended already", Next: again}
	case until.After(s.now.AddDate(1, 0, 1)):
		err = &model.Refusal{Text: "Nothing changed: a mute lasts a year at most", Next: again}
	}
	return until, err
}

// choose returns the subjects that the call names. A word is a whole subject, or else a part of only one. what names the choices.
func (c call) choose(all []subject, what string) (chosen []subject, err error) {
	for _, word := range prose.Unique(c.req.Args) {
		fitting := slices.DeleteFunc(slices.Clone(all), func(s subject) bool { return s.name != word })
		if len(fitting) == 0 {
			fitting = slices.DeleteFunc(slices.Clone(all), func(s subject) bool {
				return !strings.Contains(":"+strings.ToLower(s.name)+":", ":"+strings.ToLower(word)+":")
			})
		}

		switch {
		case len(fitting) == 1:
			chosen = append(chosen, fitting[0])
		case len(fitting) > 1:
			return nil, &model.Refusal{Text: fmt.Sprintf("Nothing changed: %s fits %d subjects", model.Code(word), len(fitting)),
				Next: model.Advise("Type one of: %s", c.choices(fitting))}
		case len(all) == 0:
			return nil, &model.Refusal{Text: "Nothing changed: there is no " + what + " on the clusters that you operate",
				Next: model.Advise("To see the problems, type %s", model.Typed("problems"))}
		default:
			slices.SortStableFunc(all, func(a, b subject) int { return rankOf(a) - rankOf(b) })
			return nil, &model.Refusal{Text: "Nothing changed: there is no " + what + " " + model.Code(word) + " on the clusters that you operate",
				Next: model.Advise("Type one of: %s", c.choices(all))}
		}
	}

	return chosen, nil
}

// rankOf puts the problems before the hosts, of which there may be many.
func rankOf(s subject) int {
	if s.isHost {
		return 1
	}
	return 0
}

// choices returns the call's command for each of some subjects.
func (c call) choices(all []subject) (commands []model.Typed) {
	for _, s := range all {
		one := c.req
		one.Args = []string{s.name}
		one.Cluster = s.cluster
		one.Group = ""
		commands = append(commands, model.Typed(one.Command()))
	}
	return commands
}

// noteMute writes the audit log, and tells the channel, because a mute silences it for everybody.
func (c call) noteMute(tx store.Tx, action string, s subject, until string) error {
	detail := strings.TrimSpace(s.name + " " + until)
	if c.req.Reason != "" {
		detail += ": " + c.req.Reason
	}

	err := auditlog.Note(tx, auditlog.Entry{By: c.By, Action: action, Cluster: s.cluster, Detail: detail})
	row := runs.Outgoing{Kind: runs.PostChannel, Cluster: s.cluster, Solved: true,
		Text: strings.TrimSpace(fmt.Sprintf("%s %s has %s %s %s", model.IconKnown, c.By.Name(), action, s, until)) + "."}
	if in, _ := c.Config.Cluster(s.cluster); in.Channel != "" {
		return errors.Join(err, runs.Post(tx, row))
	}
	if s.cluster == problemstore.Itself {
		return errors.Join(err, announce.Everywhere(tx, c.Config, row))
	}

	return err
}

func (c call) unmute(ctx context.Context) (reply.Answer, error) {
	operated, mayMuteOwn, err := c.muteScope(ctx)
	if err != nil {
		return reply.Answer{}, err
	}

	var clusters []string
	for _, one := range operated {
		clusters = append(clusters, one.Name)
	}

	if mayMuteOwn {
		clusters = append(clusters, problemstore.Itself)
	}

	var said []string
	err = c.Store.Update(ctx, func(tx store.Tx) (err error) {
		said = nil
		var muted []subject
		for _, cluster := range clusters {
			mutes, unread := problemstore.Mutes(tx, cluster, time.Now())
			if unread != nil {
				return unread
			}
			for _, name := range slices.Sorted(maps.Keys(mutes)) {
				muted = append(muted, subject{cluster: cluster, name: name})
			}
		}

		chosen, err := c.choose(muted, "mute")
		for _, s := range chosen {
			said = append(said, s.String()+" is no longer muted.")
			err = errors.Join(err, problemstore.DeleteMute(tx, s.cluster, s.name), c.noteMute(tx, "unmuted", s, ""))
		}

		return err
	})

	return reply.Answer{Text: strings.Join(said, "\n")}, err
}
