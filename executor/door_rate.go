package executor

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/crypto/ssh"
)

// This file keeps the connections to one sshd below the rate of `ufw limit ssh`. That rule refuses the sixth connection from one
// address in 30 s. It counts each connection that it refuses twice, so a client that keeps trying may never get in again.

const (
	// rateWindow has a second to spare, because the firewall sees a connection at a slightly different time than alsbot.
	rateWindow        = 31 * time.Second
	attemptsPerWindow = 5
	// After an outage, alsbot makes one attempt less, which leaves room for `alsbot check` or a person's ssh.
	attemptsAfterOutage = attemptsPerWindow - 1
	// pauseAfterOutage is the shortest pause that also ends a lock-out which other programs have caused. The rule then finds only two
	// earlier attempts, which count as four.
	pauseAfterOutage = rateWindow / 3
	// shortWait is how long a call waits for its turn at a server that is down. A caller that asks every few seconds would otherwise
	// just miss each turn.
	shortWait = 1500 * time.Millisecond
	// limitMemory is how long alsbot assumes that a server has the rule, after the server has refused a connection as the rule does.
	limitMemory = 10 * time.Minute
	// turnTick is how often a waiting connection checks whether the outcome of another login has changed its turn.
	turnTick = 250 * time.Millisecond
)

// condition is what the last attempts have shown of a server.
type condition int

const (
	serverUp        condition = iota // There was no outage, or a login has succeeded since the last outage.
	serverDown                       // The last attempt has ended with door.outage.
	serverReturning                  // The port is open again, but no login has succeeded yet.
)

// connect calls dial when the rate allows another connection to ep. If that is not soon and the server is down, connect returns the
// last error without waiting. bastion is the login of the last bastion, or "". The errors are of type *Error.
func (d *door) connect(ctx context.Context, ep endpoint, bastion string, dial func() (net.Conn, error)) (net.Conn, error) {
	arrived := time.Now()
	release, err := acquire(ctx, d.connecting)
	if err != nil {
		return nil, dialError(ep.Addr, bastion, err)
	}
	defer release()

	for {
		wait, outage := d.turn(arrived)
		if outage != nil {
			return nil, outage
		}

		if wait > 0 {
			select {
			case <-time.After(min(wait, turnTick)):
				continue
			case <-ctx.Done():
				return nil, dialError(ep.Addr, bastion, ctx.Err())
			}
		}

		began := time.Now()
		nc, err := dial()
		var failure *Error
		if err != nil {
			failure = dialError(ep.Addr, bastion, err)
		}

		switch hitLimit := d.recordAttempt(began, failure, isLoopback(ep, nc, err)); {
		case failure == nil:
			return nc, nil
		case !hitLimit:
			return nil, failure
		}
	}
}

// turn returns how long a connection has to wait, or else the error that it gets in place of an attempt.
func (d *door) turn(arrived time.Time) (time.Duration, *Error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	wait := d.untilNextAttempt()
	if d.condition != serverDown || wait <= shortWait && !d.outageSeen.After(arrived) {
		return wait, nil
	}

	repeated := *d.outage
	repeated.repeated = true
	if !d.outageSeen.After(arrived) {
		if repeated.Next != "" {
			repeated.Next += "; "
		}
		repeated.Next += fmt.Sprintf("that was %v ago, and alsbot can ask this host again in %v",
			time.Since(d.outageSeen).Round(time.Second), (wait + time.Second - 1).Truncate(time.Second))
	}

	return 0, &repeated
}

// mayConnectNow reports whether the rate allows another attempt without a wait.
func (d *door) mayConnectNow() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.untilNextAttempt() == 0
}

// untilNextAttempt returns the time until the rate allows an attempt. The caller holds d.mu.
//
// At a crowded server, each further five clusters would wait for half a minute. Most servers have no such rule, and only a sixth
// connection can show that. So a crowded server gets its connections at once, until it refuses one.
func (d *door) untilNextAttempt() time.Duration {
	switch {
	case d.condition != serverUp && time.Since(d.outageSeen) < rateWindow:
		return max(d.untilAged(1, pauseAfterOutage), d.untilAged(attemptsAfterOutage, rateWindow))
	case d.isCrowded() && time.Since(d.limitSeen) >= limitMemory:
		return 0
	}
	return d.untilAged(attemptsPerWindow, rateWindow)
}

// isCrowded reports whether more clusters need connections of their own than the rate allows at once. The caller holds d.mu.
func (d *door) isCrowded() bool { return len(d.endpoints) > attemptsPerWindow }

// looksLimited reports whether the last attempt, which was refused, is one that the rule would refuse. That is the sixth attempt, or
// an earlier one if up to two connections have come from other programs. Only several clusters make that many connections
// to a healthy server. The caller holds d.mu.
func (d *door) looksLimited() bool {
	const fromOthers = 2
	return d.condition != serverDown && min(len(d.attempts), len(d.endpoints)) > attemptsPerWindow-fromOthers &&
		d.untilAged(attemptsPerWindow+2, rateWindow-2*time.Second) == 0 // The rule would not have let a sixth attempt through.
}

// untilAged returns the time until the nth attempt from the end has a certain age. The caller holds d.mu.
func (d *door) untilAged(nth int, age time.Duration) time.Duration {
	if len(d.attempts) < nth {
		return 0
	}
	return max(0, age-time.Since(d.attempts[len(d.attempts)-nth]))
}

// recordAttempt notes an attempt to open a connection. It reports whether the server seems to have the rule. The
// caller then waits and tries again, and does not report an outage.
func (d *door) recordAttempt(began time.Time, failure *Error, loopback bool) (hitLimit bool) {
	d.mu.Lock()
	defer d.mu.Unlock()

	now := time.Now()
	d.attempts = slices.DeleteFunc(d.attempts, func(at time.Time) bool { return now.Sub(at) >= rateWindow })
	refused := failure != nil && (failure.symptom == refuses || failure.symptom == closesEarly || failedBehindBastion(failure))
	switch {
	case loopback: // ufw doesn't limit these connections.
	case failure == nil, refused: // The firewall has counted the packet that got the answer, which may have been a late repetition.
		d.attempts = append(d.attempts, now)
	case failure.symptom == noAnswer:
		d.attempts = append(d.attempts, began)
	} // After any other error, such as a missing route or an unknown name, no packet has reached the server.

	switch {
	case refused && d.looksLimited():
		d.limitSeen = now
		d.attempts = slices.Repeat([]time.Time{now}, attemptsPerWindow) // The refusal has counted more than once, so wait for a whole window.
		return true
	case refused, failure != nil && failure.symptom != "":
		d.recordOutage(failure)
	case failure == nil && d.condition == serverDown:
		d.condition = serverReturning
	}

	return false
}

// failedBehindBastion reports whether a bastion has tried to connect and failed, as opposed to a bastion that forbids forwarding.
func failedBehindBastion(err error) bool {
	refused, ok := errors.AsType[*ssh.OpenChannelError](err)
	return ok && refused.Reason == ssh.ConnectionFailed
}

// isLoopback reports whether an attempt, which has returned nc or err, went to a loopback address. Only a bastion knows the addresses
// of the names behind it.
func isLoopback(ep endpoint, nc net.Conn, err error) bool {
	addr := ep.Addr
	if failed, ok := errors.AsType[*net.OpError](err); ep.Via == "" && ok && failed.Addr != nil {
		addr = failed.Addr.String()
	} else if tcp, ok := nc.(*net.TCPConn); ok {
		addr = tcp.RemoteAddr().String()
	}
	host, _, _ := net.SplitHostPort(addr)
	ip, _ := netip.ParseAddr(host)
	return ip.IsLoopback() || host == "localhost"
}
