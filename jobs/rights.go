package jobs

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"alsbot/als"
	"alsbot/config"
	"alsbot/jobs/reply"
	"alsbot/runs"
)

// lookup is how long one round of look-ups may take before an answer: people (and Slack) wait for it. A command takes up to
// four rounds: the name, who may see the cluster, who may operate it, and who may request the procedure.
const lookup = 700 * time.Millisecond

// rights decides who may do what, from the config and the directory.
type rights struct {
	cfg *config.Config
	dir Directory
	log *slog.Logger
}

// deny is the one decision on rights: every way in asks it, and it denies what
// it does not allow. It returns nil if the person has the role, else the
// refusal. cluster may be "" for what concerns no cluster. An error means that
// the rights could not be looked up; nothing is allowed then.
//
// A caller at the admin socket has passed the file's mode: an operator, never
// an approver. A schedule has the rights of the reviewed config file, and so
// do the runs that follow others. In Slack only full members of the workspace
// count, however the config names them.
func (rs *rights) deny(ctx context.Context, p runs.Principal, role reply.Role, cluster string, f Freshness) (*als.Refusal, error) {
	v := rs.judge(ctx, p, f, grant{role, cluster})[0]
	return v.no, v.err
}

// grant is a role on a cluster.
type grant struct {
	role    reply.Role
	cluster string
}

// ruling is what deny returns for one grant.
type ruling struct {
	no  *als.Refusal
	err error
}

// judge is deny for several grants, in the time that one takes.
func (rs *rights) judge(ctx context.Context, p runs.Principal, f Freshness, grants ...grant) []ruling {
	rulings := make([]ruling, len(grants))
	if p.Source == runs.FromLocal || p.Source == runs.FromSchedule || p == runs.System {
		for i, g := range grants {
			if g.role == reply.Approver {
				rulings[i].no = lacks(g.role, g.cluster)
			}
		}
		return rulings
	}
	lists := make([][]string, len(grants))
	for i, g := range grants {
		lists[i] = rs.holders(g)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	q := inquire(ctx, rs.dir, p.ID, f, lists...)
	for i, g := range grants {
		if listed, err := q.listed(lists[i]); err != nil {
			rulings[i].err = err
		} else if !listed {
			rulings[i].no = lacks(g.role, g.cluster)
		} else if who, err := q.person(); err != nil {
			rulings[i].err = err
		} else {
			rulings[i].no = who.Standing.refusal()
		}
	}
	return rulings
}

// holders returns the IDs of the users and groups to which the config gives a grant.
func (rs *rights) holders(g grant) []string {
	acc := rs.access(g.cluster)
	switch g.role {
	case reply.Operator:
		return acc.Operator
	case reply.Viewer:
		return slices.Concat(acc.Viewer, acc.Operator, acc.Approver)
	case reply.Approver:
	}
	return acc.Approver
}

// onEachCluster returns the roles on every cluster of the config, cluster by cluster.
func (rs *rights) onEachCluster(roles ...Role) (grants []grant) {
	for _, c := range rs.cfg.Clusters {
		for _, role := range roles {
			grants = append(grants, grant{role, c.Name})
		}
	}
	return grants
}

// lacks refuses a person who does not have a role.
func lacks(role reply.Role, cluster string) *als.Refusal {
	what, where, after := "You need", "", ""
	if role == reply.Approver {
		what, after = "To decide this, you need", ". Nothing changed"
	}
	if cluster != "" {
		where = " on @" + cluster
	}
	return &als.Refusal{Text: fmt.Sprintf("%s %s access%s%s", what, role, where, after),
		Next: als.Advise("To see your access, type %s. The %s section of alsbot's config sets it", als.Typed("whoami"), als.Typed("access"))}
}

// may reports whether a person has a role.
func (rs *rights) may(ctx context.Context, p runs.Principal, role reply.Role, cluster string, f Freshness) (bool, error) {
	no, err := rs.deny(ctx, p, role, cluster, f)
	return err == nil && no == nil, err
}

// named gives a person the name that Slack knows by the ID: what a delivery
// says of its author is no identity. Without Slack, the ID is the name.
func (rs *rights) named(ctx context.Context, p runs.Principal) runs.Principal {
	if p.Source != runs.FromSlack {
		return p
	}
	ctx, cancel := context.WithTimeout(ctx, lookup)
	defer cancel()
	who, err := rs.dir.Person(ctx, p.ID, Cached)
	if err != nil {
		who.Name = ""
	}
	p.Handle = who.Name
	return p
}

// samePerson reports whether two principals are one person, who may have an
// account on alsbot's host beside the one in Slack.
func (rs *rights) samePerson(p, q runs.Principal) bool { return rs.account(p) == rs.account(q) }

// ownVote says in words that an approval is the requester's own and doesn't
// count; "" if it counts. The config, which says who is who, can have changed
// since the press.
func (rs *rights) ownVote(voter, requester runs.Principal) string {
	if rs.samePerson(voter, requester) && !rs.cfg.Approval.Self {
		return voter.Name() + " requested this, so someone else must approve it"
	}
	return ""
}

func (rs *rights) account(p runs.Principal) runs.Principal {
	if id := rs.cfg.Admin.Users[p.ID]; p.Source == runs.FromLocal && id != "" {
		return runs.Principal{Source: runs.FromSlack, ID: id}
	}
	return runs.Principal{Source: p.Source, ID: p.ID}
}

// access returns who may do what on a cluster. A cluster that has left the
// config shows nothing to plain viewers: nobody knows whom it was closed to.
func (rs *rights) access(cluster string) config.Access {
	if c, ok := rs.cfg.Cluster(cluster); ok {
		return c.AccessOf(rs.cfg.Access)
	}
	general := rs.cfg.Access
	if cluster != "" {
		general.Viewer = nil
	}
	return general
}

// authorize refuses, in words, a request that its author may not make, or that
// lacks the reason which policy asks for.
func (rs *rights) authorize(ctx context.Context, by runs.Principal, op als.Operation, req als.Request) error {
	effect := op.Effect(req)
	role := reply.Operator
	leaves := op.Leaves != nil && op.Leaves(req)
	if !leaves && (req.Dry || effect == als.Read && !op.Private) {
		role = reply.Viewer
	}
	if err := rs.requireRole(ctx, by, role, req.Cluster); err != nil {
		return err
	}
	if ok, err := rs.invited(ctx, by, op, Cached); err != nil {
		return rs.unknown(by, err)
	} else if !ok {
		return &als.Refusal{Text: "You aren't on the list of people who can request `" + op.Name + "`",
			Next: als.Advise("The list is `who` under that procedure in alsbot's config")}
	}
	if op.Private && !req.Dry {
		if _, ok := rs.inSlack(by); !ok {
			return rs.unmapped(by, "`"+op.Name+"` sends its file to the requester by direct message")
		}
	}
	guarded := !req.Dry && by.Source != runs.FromSchedule && policy{cfg: rs.cfg}.guarded(req, effect)
	if guarded && !rs.told(by) {
		return rs.unmapped(by, "This needs approval from someone other than the requester")
	}
	if guarded && rs.cfg.Approval.Reason && req.Reason == "" {
		return &als.Refusal{Text: "This needs approval, and approvers need a reason",
			Next: als.Advise("Add --reason \"…\"")}
	}
	return nil
}

// invited reports whether a person is among those for whom the config has a procedure.
func (rs *rights) invited(ctx context.Context, by runs.Principal, op als.Operation, f Freshness) (bool, error) {
	if len(op.Who) == 0 || by.Source == runs.FromSchedule || by == runs.System {
		return true, nil
	}
	ctx, cancel := context.WithTimeout(ctx, lookup)
	defer cancel()
	id, _ := rs.inSlack(by)
	return inquire(ctx, rs.dir, id, f, op.Who).listed(op.Who)
}

// inSlack returns the user ID in Slack of a person who asks.
func (rs *rights) inSlack(p runs.Principal) (id string, ok bool) {
	account := rs.account(p)
	return account.ID, account.Source == runs.FromSlack
}

// told reports whether a person can request what needs approval: alsbot must know that person in
// Slack, who could approve it there too. Without admin.users, accounts of the alsbot host are
// exempt, and their requests say so.
func (rs *rights) told(by runs.Principal) bool {
	_, ok := rs.inSlack(by)
	return ok || by.Source == runs.FromLocal && len(rs.cfg.Admin.Users) == 0
}

// unmapped refuses what needs a person in Slack to somebody of whom alsbot
// knows none.
func (rs *rights) unmapped(by runs.Principal, why string) error {
	if by.Source != runs.FromLocal {
		return &als.Refusal{Text: why + ", and " + by.Name() + " isn't a person in Slack", Next: als.Advise("Have someone request it in Slack")}
	}
	if by.ID == runs.UnknownAccount {
		return &als.Refusal{Text: why + ", and the kernel didn't say whose command this is. Nothing started",
			Next: als.Advise("Request it in Slack, or let alsbot's user read /proc/PID/loginuid (no hidepid, the same PID namespace)")}
	}
	return &als.Refusal{
		Text: fmt.Sprintf("%s, and alsbot doesn't know who %s is in Slack. Nothing started", why, by.ID),
		Next: als.Advise("Request it in Slack, or add `%s` with the person's Slack user ID (U…) to `admin.users` in alsbot's config and "+
			"restart alsbot", by.ID),
	}
}

// requireRole refuses, in words, a person who does not have the role.
func (rs *rights) requireRole(ctx context.Context, by runs.Principal, role reply.Role, cluster string) error {
	ctx, cancel := context.WithTimeout(ctx, lookup)
	defer cancel()
	no, err := rs.deny(ctx, by, role, cluster, Cached)
	switch {
	case err != nil:
		return rs.unknown(by, err)
	case no != nil:
		return no
	}
	return nil
}

func (rs *rights) unknown(by runs.Principal, err error) error {
	rs.log.Warn("looking up rights", "user", by.ID, "error", err)
	return &als.Refusal{Text: "Nothing started: alsbot couldn't look up your access in Slack", Next: als.Advise("Try again in a minute")}
}

// visible lists the clusters that a person may see, or only one of them. It
// refuses a person who may see none, or whose rights cannot be looked up: a list
// with gaps lies.
func (rs *rights) visible(ctx context.Context, by runs.Principal, only string) (clusters, error) {
	return rs.where(ctx, by, reply.Viewer, only)
}

// where is visible for any role.
func (rs *rights) where(ctx context.Context, by runs.Principal, role reply.Role, only string) (clusters, error) {
	if c, ok := rs.cfg.Cluster(only); ok {
		return clusters{c}, rs.requireRole(ctx, by, role, only)
	}
	seen, err := rs.having(ctx, by, role)
	if err == nil && len(seen) == 0 {
		return nil, rs.requireRole(ctx, by, role, "")
	}
	return seen, err
}

// having lists the clusters on which a person has a role. It refuses a person whose rights cannot be looked up.
func (rs *rights) having(ctx context.Context, by runs.Principal, role reply.Role) (on clusters, err error) {
	ctx, cancel := context.WithTimeout(ctx, lookup)
	defer cancel()
	for i, v := range rs.judge(ctx, by, Cached, rs.onEachCluster(role)...) {
		if v.err != nil {
			return nil, rs.unknown(by, v.err)
		}
		if v.no == nil {
			on = append(on, rs.cfg.Clusters[i])
		}
	}
	return on, nil
}
