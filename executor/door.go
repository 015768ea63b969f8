package executor

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

// This file keeps the connections to one sshd within that server's limits. Many clusters may share a bastion, and each cluster with
// its own key or known_hosts file needs its own connection to it.

const (
	// handshakesAtOnce stays well below the 10 unfinished logins at which sshd begins to drop connections (MaxStartups).
	handshakesAtOnce = 5
	// loginMemory is how long the outcome of a login is remembered. OpenSSH 9.8 and later give the client's address a penalty of 5 s
	// for each refused login, and refuse all of its connections once the penalties exceed 15 s (PerSourcePenalties).
	loginMemory = 15 * time.Second
)

// route identifies an sshd. The same address behind other bastions is another server.
type route struct{ via, addr string }

// door decides when alsbot may connect and log in to one sshd, and remembers the recent failures there.
type door struct {
	handshakes chan struct{}
	connecting chan struct{} // connecting is held by the one connection that is being opened, or is next.

	mu         sync.Mutex
	accounts   map[account]*accountState
	mistrusted map[string]rejection // mistrusted contains the refused host keys, by the path of the known_hosts file.
	lastLogin  time.Time
	outage     *Error // outage is the error of the last attempt that found the server unreachable.
	outageSeen time.Time

	// These fields limit the rate of connections. See door_rate.go.
	condition condition
	attempts  []time.Time       // attempts contains the recent attempts that a firewall may have counted, the oldest first.
	endpoints map[endpoint]bool // Each of the endpoints needs a connection of its own.
	limitSeen time.Time         // limitSeen is when the server last refused a connection as `ufw limit` does.
}

// account is a user with an identity_file or identities.
type account struct{ user, identityFile, identities string }

// accountState is what the recent logins have shown of one account on one server.
type accountState struct {
	trial    chan struct{} // trial is held by the one login that finds out whether the server accepts the account.
	accepted time.Time
	refused  rejection
}

// rejection is a failed login that the server holds against alsbot's address.
type rejection struct {
	err  *Error
	at   time.Time
	keys string // keys are the keys with which the login failed. A login with other keys is tried at once.
}

// appliesTo reports whether a login with these keys would fail again: the rejection is recent, and was for the same keys.
func (r rejection) appliesTo(keys string) bool {
	return r.err != nil && r.keys == keys && time.Since(r.at) < loginMemory
}

// loginInputs is what the outcome of a login depends on, apart from the server.
type loginInputs struct {
	account
	offeredKeys string
	knownHosts  string
	trustedKeys string
}

// newLoginInputs collects the keys that alsbot offers, and the host keys and authorities that it trusts. Each set of keys is joined
// into one string, which is only compared with that of an earlier login.
func newLoginInputs(ep endpoint, l *login, hosts knownHosts) loginInputs {
	inputs := loginInputs{account: account{ep.User, ep.IdentityFile, ep.identities}, knownHosts: ep.KnownHosts}
	for _, signer := range l.signers {
		inputs.offeredKeys += string(signer.PublicKey().Marshal())
	}

	for _, key := range hosts.HostKeys(ep.Addr) {
		inputs.trustedKeys += string(key.Marshal())
	}

	for _, key := range hosts.authorities(ep.Addr) {
		inputs.trustedKeys += string(key.Marshal())
	}

	return inputs
}

// doorTo returns the door of an endpoint's sshd, which limits the connections and logins to that server. It creates the door on first
// use. It also records ep there, so that the door knows how many separate connections the server has to take.
func (p *pool) doorTo(ep endpoint) *door {
	p.mu.Lock()
	defer p.mu.Unlock()

	to := route{ep.Via, ep.Addr}
	d := p.doors[to]
	if d == nil {
		d = &door{
			handshakes: make(chan struct{}, handshakesAtOnce),
			connecting: make(chan struct{}, 1),
			endpoints:  map[endpoint]bool{},
			accounts:   map[account]*accountState{},
			mistrusted: map[string]rejection{},
		}
		p.doors[to] = d
	}

	d.mu.Lock()
	defer d.mu.Unlock()

	d.endpoints[ep] = true
	return d
}

// admit calls logIn when the server can take another handshake, and records the outcome. If the login is known to fail, admit returns
// that error instead. Unless the server accepted the account lately, only one login of that account runs at a time, so that a wrong key
// causes only one penalty.
func (d *door) admit(ctx context.Context, inputs loginInputs, logIn func() error) error {
	arrived := time.Now()
	state := d.stateOf(inputs.account)
	unlockAccount, err := acquire(ctx, state.trial)
	if err != nil {
		return errClosed
	}

	// The account is known to work, so its other logins needn't wait for this one.
	if d.acceptedLately(state) {
		unlockAccount()
	} else {
		defer unlockAccount()
	}

	endHandshake, err := acquire(ctx, d.handshakes)
	if err != nil {
		return errClosed
	}
	defer endHandshake()

	if known := d.knownFailure(inputs, arrived); known != nil {
		return known
	}

	began := time.Now()
	err = logIn()
	d.record(inputs, began, err)
	return err
}

// stateOf returns what recent logins have shown of an account (a user and its keys) on this sshd. It creates the state on first use.
func (d *door) stateOf(a account) *accountState {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.accounts[a] == nil {
		d.accounts[a] = &accountState{trial: make(chan struct{}, 1)}
	}
	return d.accounts[a]
}

// acceptedLately reports whether a login of the account succeeded within loginMemory.
func (d *door) acceptedLately(state *accountState) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return time.Since(state.accepted) < loginMemory
}

// knownFailure returns the error with which a login would end, or nil if the login has to be tried. arrived is when the login began to
// wait. Logins that waited for a dead server share one failure, because each would otherwise add its own timeout to the wait.
func (d *door) knownFailure(inputs loginInputs, arrived time.Time) *Error {
	d.mu.Lock()
	defer d.mu.Unlock()

	hostKeyRefusal := d.mistrusted[inputs.knownHosts]
	loginRefusal := d.accounts[inputs.account].refused
	switch {
	case hostKeyRefusal.appliesTo(inputs.trustedKeys):
		return hostKeyRefusal.err
	case loginRefusal.appliesTo(inputs.offeredKeys):
		return loginRefusal.err
	case d.outageSeen.After(arrived):
		return d.outage
	}

	return nil
}

// record remembers the outcome of a login, so that other logins needn't repeat a failure. began is when the login started.
// Refusals are remembered only for a server that penalizes them.
func (d *door) record(inputs loginInputs, began time.Time, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	now := time.Now()
	state := d.accounts[inputs.account]
	var failure *Error
	switch {
	case err == nil:
		state.accepted = now
		d.lastLogin = now
		d.condition = serverUp
	case !errors.As(err, &failure), failure.bastion != "": // A bastion's failure is recorded at the bastion's own door.
	case failure.repeated: // No attempt was made, so nothing new is known.
	case failure.Kind == Denied && failure.penalized:
		state.refused = rejection{err: remembered(failure), at: now, keys: inputs.offeredKeys}
	case failure.Kind == HostKey && failure.penalized:
		d.mistrusted[inputs.knownHosts] = rejection{err: remembered(failure), at: now, keys: inputs.trustedKeys}
	case failure.symptom != "" && d.lastLogin.Before(began): // The server is unreachable, and no other login succeeded meanwhile.
		d.recordOutage(failure)
	}
}

// recordOutage records that an attempt found the server unreachable, so that waiting connections get that error without an attempt of
// their own. The caller holds d.mu.
func (d *door) recordOutage(failure *Error) {
	d.condition = serverDown
	d.outage = failure
	d.outageSeen = time.Now()
	d.limitSeen = time.Time{} // The refusal that looked like a limit may have been the start of this outage.
}

// remembered returns a copy of a login's error for later logins that alsbot skips. Its advice adds when alsbot will try again.
func remembered(failure *Error) *Error {
	repeated := *failure
	repeated.Next += fmt.Sprintf("; alsbot asks this host again after %v", loginMemory)
	return &repeated
}
