// Package access decides who may see, request and approve what, from the config and from Slack's directory of people.
package access

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/present/audience"
	"alsbot/internal/runs"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
)

// lookupLimit is how long one round of lookups may take, because Slack and a person wait for the answer. A command takes up to four
// rounds: the person's name, who may see the cluster, who may operate it, and who may request the procedure. The second round
// already looks up the groups that the third needs.
const lookupLimit = time.Second

// Rights decides who may do what, from the config and the directory.
type Rights struct {
	Config    *config.Config
	Directory Directory
	Log       *slog.Logger
}

// Deny is the one decision on access: every entry point calls it, and it denies what the config doesn't allow. It returns nil if
// the person has the role, and otherwise the refusal. cluster is "" for something that concerns no cluster. An error means that the
// lookup failed, and then nothing is allowed.
//
// A caller at the admin socket has passed the socket's file permissions, and is an operator but never an approver. Schedules and
// follow-up runs have the same access, because the config file has been reviewed. In Slack, only full members of the workspace have
// access, whoever else the config lists.
func (rs *Rights) Deny(ctx context.Context, p runs.Principal, role reply.Role, cluster string, f Freshness) (*model.Refusal, error) {
	ruling := rs.Check(ctx, p, f, Grant{role, cluster})[0]
	return ruling.Refusal, ruling.Err
}

// Grant is a role on a cluster.
type Grant struct {
	role    reply.Role
	cluster string
}

// Ruling is the result of Check for one grant. The person has the grant if both fields are nil.
type Ruling struct {
	Refusal *model.Refusal
	Err     error
}

// Check decides whether a person has each of some grants. A grant is a role on a cluster, such as operator on @prod. Check returns a ruling
// for each, whose fields are both nil if the person has the role. It makes all lookups in Slack at the same time.
func (rs *Rights) Check(ctx context.Context, p runs.Principal, f Freshness, grants ...Grant) []Ruling {
	rulings := make([]Ruling, len(grants))

	// The admin socket, the schedules and alsbot itself have every role except that of an approver.
	isOnAlsbotHost := p.Source == runs.FromLocal || p.Source == runs.FromSchedule || p == runs.System
	if isOnAlsbotHost {
		for i, grant := range grants {
			if grant.role == reply.Approver {
				rulings[i].Refusal = MissingRole(grant.role, grant.cluster)
			}
		}
		return rulings
	}

	holders := make([][]string, len(grants))
	for i, grant := range grants {
		holders[i] = rs.holders(grant)
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	q := inquire(ctx, rs.Directory, p.ID, f, holders...)
	for i, grant := range grants {
		rulings[i] = q.rule(grant, holders[i])
	}
	return rulings
}

// rule decides whether the user that q looks up in Slack has a role on a cluster. holders contains the users and user groups to which the
// config gives that role. The user must be among them, and be a full member of the workspace. An empty Ruling means yes.
func (q *inquiry) rule(grant Grant, holders []string) Ruling {
	isListed, err := q.listed(holders)
	if err != nil {
		return Ruling{Err: err}
	}
	if !isListed {
		return Ruling{Refusal: MissingRole(grant.role, grant.cluster)}
	}

	person, err := q.person()
	if err != nil {
		return Ruling{Err: err}
	}
	return Ruling{Refusal: person.Membership.Refusal()}
}

// holders returns the IDs of the Slack users and user groups to which the config gives a role on a cluster.
func (rs *Rights) holders(grant Grant) []string {
	lists := audience.AccessTo(rs.Config, grant.cluster)
	switch grant.role {
	case reply.Operator:
		return lists.Operator
	case reply.Viewer:
		return audience.Viewers(rs.Config, grant.cluster)
	case reply.Approver:
	}
	return lists.Approver
}

// OnEachCluster returns a grant for each of the roles on every cluster of the config, cluster by cluster.
func (rs *Rights) OnEachCluster(roles ...reply.Role) (grants []Grant) {
	for _, c := range rs.Config.Clusters {
		for _, role := range roles {
			grants = append(grants, Grant{role, c.Name})
		}
	}
	return grants
}

// MissingRole returns the refusal for a person who lacks a role on a cluster, or anywhere if cluster is "". For the role of a viewer,
// IsHidden is true of the refusal.
func MissingRole(role reply.Role, cluster string) *model.Refusal {
	beginning := "You need"
	where := ""
	ending := ""
	if role == reply.Approver {
		beginning = "To decide this, you need"
		ending = ". Nothing changed"
	}

	if cluster != "" {
		where = " on @" + cluster
	}

	var why cause.Cause
	if role == reply.Viewer {
		why.Code = cause.Hidden
	}

	return &model.Refusal{Text: fmt.Sprintf("%s %s access%s%s", beginning, role, where, ending), Cause: why,
		Next: model.Advise("To see your access, type %s. The %s section of alsbot's config sets it", model.Typed("whoami"),
			model.Typed("access"))}
}

// May reports whether a person has a role.
func (rs *Rights) May(ctx context.Context, p runs.Principal, role reply.Role, cluster string, f Freshness) (bool, error) {
	refusal, err := rs.Deny(ctx, p, role, cluster, f)
	if err != nil {
		return false, err
	}
	return refusal == nil, nil
}

// WithName adds the name that Slack has for a person's ID, because the name in a delivery can't be trusted. The name stays empty if
// Slack doesn't answer.
func (rs *Rights) WithName(ctx context.Context, p runs.Principal) runs.Principal {
	if p.Source != runs.FromSlack {
		return p
	}

	ctx, cancel := context.WithTimeout(ctx, lookupLimit)
	defer cancel()

	person, err := rs.Directory.Person(ctx, p.ID, Cached)
	if err != nil {
		person.Name = ""
	}

	p.Handle = person.Name
	return p
}

// SamePerson reports whether two principals are one person, who may have an account on alsbot's host besides the account in Slack.
func (rs *Rights) SamePerson(p, q runs.Principal) bool { return rs.Account(p) == rs.Account(q) }

// OwnVote returns why an approval doesn't count if it is the requester's own, and "" otherwise. The config links accounts to
// people, and may have changed since the approval.
func (rs *Rights) OwnVote(voter runs.Principal, r runs.Run) string {
	// Self is the rule that lets requesters approve their own requests.
	if rs.SamePerson(voter, r.By) && !rs.approvalFor(r).Self {
		return voter.Name() + " requested this, so someone else must approve it"
	}
	return ""
}

func (rs *Rights) approvalFor(r runs.Run) config.Approval {
	return policy.Rules{Config: rs.Config}.ApprovalFor(r)
}

// Account returns the principal by which alsbot identifies a person. For a local user, that is the Slack account that the config links to
// them, if any. Other principals are returned without their names.
func (rs *Rights) Account(p runs.Principal) runs.Principal {
	if id := rs.Config.Admin.Users[p.ID]; p.Source == runs.FromLocal && id != "" {
		return runs.Principal{Source: runs.FromSlack, ID: id}
	}
	return runs.Principal{Source: p.Source, ID: p.ID}
}

// Authorize refuses a request that the person may not make, or that lacks a required reason.
func (rs *Rights) Authorize(ctx context.Context, by runs.Principal, op model.Operation, req model.Request) error {
	effect := op.Effect(req)
	if err := rs.RequireRole(ctx, by, roleToRequest(op, req, effect), req.Cluster); err != nil {
		return err
	}

	if op.Confidential && !req.Dry {
		if err := rs.requireOperatorOrApprover(ctx, by, req.Cluster); err != nil {
			return err
		}
	}

	mayRequest, err := rs.MayRequest(ctx, by, op, Cached)
	if err != nil {
		return rs.LookupFailed(by, err)
	}
	if !mayRequest {
		return &model.Refusal{Text: "You aren't on the list of people who can request `" + op.Name + "`",
			Next: model.Advise("The list is `who` under that procedure in alsbot's config")}
	}

	// The operation sends its result as a file, by direct message.
	if op.Private && !req.Dry {
		if _, ok := rs.inSlack(by); !ok {
			return rs.refuseWithoutAccount(by, "`"+op.Name+"` sends its file to the requester by direct message")
		}
	}

	// The remaining checks apply only to requests that somebody has to approve.
	isExempt := req.Dry || by.Source == runs.FromSchedule
	rules := policy.Rules{Config: rs.Config}
	// Guards is true if the request needs approval.
	if isExempt || !rules.Guards(req, effect) {
		return nil
	}
	if !rs.Identified(by) {
		return rs.refuseWithoutAccount(by, "This needs approval from someone other than the requester")
	}
	if req.Reason == "" && rs.Config.ApprovalOf(req.Cluster).Reason {
		return &model.Refusal{Text: "This needs approval, and approvers need a reason", Cause: cause.Cause{Code: cause.NoReason},
			Next: model.Advise("Add --reason \"…\"")}
	}

	return nil
}

// roleToRequest returns the role that a request with the given effect needs. A viewer may request read-only commands and dry runs, with
// these exceptions: a request whose checks already contact a machine outside the cluster (Leaves), a command that sends its requester
// a file (Private), and one that lists the files in backups (ListsFiles). Everything else needs an operator.
func roleToRequest(op model.Operation, req model.Request, effect model.Effect) reply.Role {
	if op.Leaves != nil && op.Leaves(req) {
		return reply.Operator
	}

	isPlainRead := effect == model.Read && !op.Private && !op.ListsFiles
	if req.Dry || isPlainRead {
		return reply.Viewer
	}
	return reply.Operator
}

// requireOperatorOrApprover refuses a confidential read, such as a log, to a person who is neither an operator nor an approver of the
// cluster.
func (rs *Rights) requireOperatorOrApprover(ctx context.Context, by runs.Principal, cluster string) error {
	ctx, cancel := context.WithTimeout(ctx, lookupLimit)
	defer cancel()

	for _, role := range []reply.Role{reply.Operator, reply.Approver} {
		hasRole, err := rs.May(ctx, by, role, cluster, Cached)
		if err != nil {
			return rs.LookupFailed(by, err)
		}
		if hasRole {
			return nil
		}
	}

	refusal := MissingRole(reply.Operator, cluster)
	refusal.Text = "A log may contain secrets, so you need operator or approver access on @" + cluster
	return refusal
}

// MayRequest reports whether a person is on the `who` list of a procedure. An operation without that list is open to everybody, and the
// list doesn't apply to schedules or to alsbot itself.
func (rs *Rights) MayRequest(ctx context.Context, by runs.Principal, op model.Operation, f Freshness) (bool, error) {
	if len(op.Who) == 0 || by.Source == runs.FromSchedule || by == runs.System {
		return true, nil
	}

	ctx, cancel := context.WithTimeout(ctx, lookupLimit)
	defer cancel()

	id, _ := rs.inSlack(by)
	return inquire(ctx, rs.Directory, id, f, op.Who).listed(op.Who)
}

// inSlack returns the Slack user ID of a person. ok is false if alsbot knows none.
func (rs *Rights) inSlack(p runs.Principal) (id string, ok bool) {
	account := rs.Account(p)
	return account.ID, account.Source == runs.FromSlack
}

// Identified reports whether alsbot knows a requester well enough to keep them from approving their own request: it must know their
// Slack account. Without admin.users, accounts of the alsbot host are exempt, and their requests say so.
func (rs *Rights) Identified(by runs.Principal) bool {
	if _, hasSlackAccount := rs.inSlack(by); hasSlackAccount {
		return true
	}
	return by.Source == runs.FromLocal && len(rs.Config.Admin.Users) == 0
}

// refuseWithoutAccount returns the refusal for a request that needs a Slack account, from a person for whom alsbot knows none. why says
// what the account is needed for, and begins the refusal.
func (rs *Rights) refuseWithoutAccount(by runs.Principal, why string) error {
	if by.Source != runs.FromLocal {
		return &model.Refusal{Text: why + ", and " + by.Name() + " isn't a person in Slack",
			Next: model.Advise("Have someone request it in Slack")}
	}
	if by.ID == runs.UnknownAccount {
		return model.AndNothingStarted(model.Refusal{Text: why + ", and the kernel didn't say whose command this is",
			Next: model.Advise("Request it in Slack, or let alsbot's user read /proc/PID/loginuid (no hidepid, the same PID namespace)")})
	}

	return model.AndNothingStarted(model.Refusal{
		Text: fmt.Sprintf("%s, and alsbot doesn't know who %s is in Slack", why, by.ID),
		Next: model.Advise("Request it in Slack, or add `%s` with the person's Slack user ID (U…) to `admin.users` in alsbot's config and "+
			"restart alsbot", by.ID),
	})
}

// RequireRole returns a refusal unless the person has the role. It uses cached answers.
func (rs *Rights) RequireRole(ctx context.Context, by runs.Principal, role reply.Role, cluster string) error {
	ctx, cancel := context.WithTimeout(ctx, lookupLimit)
	defer cancel()

	refusal, err := rs.Deny(ctx, by, role, cluster, Cached)
	if err != nil {
		return rs.LookupFailed(by, err)
	}
	if refusal != nil { // A nil *model.Refusal must not become an error.
		return refusal
	}
	return nil
}

// LookupFailed logs a failed lookup, and returns the refusal for the person.
func (rs *Rights) LookupFailed(by runs.Principal, err error) error {
	rs.Log.Warn("looking up rights", "user", by.ID, "error", err)
	return model.NothingStarted(model.Refusal{Text: "alsbot couldn't look up your access in Slack",
		Next: AfterFailedLookup(err, "Try again in a minute"), Cause: cause.Cause{Code: cause.NoAnswer}})
}

// AfterFailedLookup returns the advice after a failed lookup: the fix if the error is a lasting fault, and otherwise the text tryAgain.
func AfterFailedLookup(err error, tryAgain string) model.Advice {
	if lasting, ok := errors.AsType[*model.LastingError](err); ok {
		return model.Advise("%s", lasting.Fix)
	}
	return model.Advise("%s", tryAgain)
}

// AllClusters stands for every cluster of the config, where Visible or Shows takes the name of one.
const AllClusters = ""

// Visible lists the clusters that a person may see. If the parameter only is the name of a cluster, the list contains just that cluster.
// Visible refuses a person who may see none. It also refuses if any lookup fails, because an incomplete list would mislead.
func (rs *Rights) Visible(ctx context.Context, by runs.Principal, only string) (Clusters, error) {
	return rs.RequireAnywhere(ctx, by, reply.Viewer, only)
}

// RequireAnywhere lists the clusters on which a person has a role, and refuses a person who has it nowhere. If the parameter only is the
// name of a cluster, it checks and lists just that cluster.
func (rs *Rights) RequireAnywhere(ctx context.Context, by runs.Principal, role reply.Role, only string) (Clusters, error) {
	if c, ok := rs.Config.Cluster(only); ok {
		return Clusters{c}, rs.RequireRole(ctx, by, role, only)
	}

	clusters, err := rs.ClustersWithRole(ctx, by, role)
	if err != nil {
		return nil, err
	}
	if len(clusters) == 0 {
		// The person has the role on no cluster, so the general access lists decide whether to refuse.
		return nil, rs.RequireRole(ctx, by, role, "")
	}
	return clusters, nil
}

// ClustersWithRole lists the clusters on which a person has a role. It refuses a person whose rights cannot be looked up.
func (rs *Rights) ClustersWithRole(ctx context.Context, by runs.Principal, role reply.Role) (clusters Clusters, err error) {
	ctx, cancel := context.WithTimeout(ctx, lookupLimit)
	defer cancel()

	for i, ruling := range rs.Check(ctx, by, Cached, rs.OnEachCluster(role)...) {
		if ruling.Err != nil {
			return nil, rs.LookupFailed(by, ruling.Err)
		}
		if ruling.Refusal == nil {
			clusters = append(clusters, rs.Config.Clusters[i])
		}
	}

	return clusters, nil
}

// RecordRefusal writes a refusal to the audit log. A failure is only logged, because the person gets the same answer anyway.
func RecordRefusal(ctx context.Context, ledger *runs.Ledger, log *slog.Logger, refusal runs.Refusal) {
	if err := ledger.Refused(context.WithoutCancel(ctx), refusal); err != nil {
		log.Error("noting a refusal in the audit log", "user", refusal.By.ID, "refused", refusal.What, "error", err)
	}
}
