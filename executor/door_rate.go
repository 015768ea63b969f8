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
	// rateWindow includes one extra second, because the firewall sees a connection at a slightly different time than alsbot.
	rateWindow        = 31 * time.Second
	attemptsPerWindow = 5
	// After an outage, alsbot makes one attempt less, so that `alsbot check` or a person's ssh can still connect.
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
	serverDown                       // The last attempt failed with door.outage.
	serverReturning                  // The port is open again, but no login has succeeded yet.
)

// connect calls dial to open a connection to ep, as soon as that won't trigger a firewall's rate limit such as `ufw limit ssh`. If the
// wait is long and the server is down, connect returns the last error at once. If the server refuses the connection as a rate limit
// would, connect waits and tries again. bastion is the user@host:port of the last bastion, or "". The errors are of type *Error.
func (d *door) connect(ctx context.Context, ep endpoint, bastion string, dial func() (net.Conn, error)) (net.Conn, error) {
	arrived := time.Now()
	release, err := acquire(ctx, d.connecting)
	if err != nil {
		return nil, dialError(ep.Addr, bastion, err)
	}
	defer release()

	for {
		wait, outage := d.waitOrOutage(arrived)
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

		hitLimit := d.recordAttempt(began, failure, isLoopback(ep, nc, err))
		if failure == nil {
			return nc, nil
		}
		if !hitLimit {
			return nil, failure
		}
	}
}

// waitOrOutage returns how long a connection must wait to stay below the server's rate limit. arrived is when it began to wait.
// If the server is down, waitOrOutage returns the error of the last attempt instead, so that the caller fails at once. A server that is
// down is still tried if the wait is short, and no other attempt has failed since arrived.
func (d *door) waitOrOutage(arrived time.Time) (time.Duration, *Error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	wait := d.untilNextAttempt()
	if d.condition != serverDown {
		return wait, nil
	}

	failedWhileWaiting := d.outageSeen.After(arrived)
	if wait <= shortWait && !failedWhileWaiting {
		return wait, nil
	}

	repeated := *d.outage
	repeated.repeated = true
	// The error is older than this call, so its advice says how old it is.
	if !failedWhileWaiting {
		if repeated.Next != "" {
			repeated.Next += "; "
		}
		waitRoundedUp := (wait + time.Second - 1).Truncate(time.Second)
		repeated.Next += fmt.Sprintf("that was %v ago, and alsbot can ask this host again in %v",
			time.Since(d.outageSeen).Round(time.Second), waitRoundedUp)
	}

	return 0, &repeated
}

// mayConnectNow reports whether the rate allows another attempt without a wait.
func (d *door) mayConnectNow() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.untilNextAttempt() == 0
}

// untilNextAttempt returns how long alsbot must wait before it connects to this sshd, to stay below `ufw limit ssh`. That rule refuses
// the sixth connection in 30 s. After an outage, the attempts are fewer and further apart. The caller holds d.mu.
//
// A server is crowded if more than five clusters need their own connections to it, as with a shared bastion. Each further five of them
// would wait for half a minute. Most servers have no rate limit, and only a sixth connection can show whether a server has one.
// So a crowded server gets its connections at once, until it refuses one.
func (d *door) untilNextAttempt() time.Duration {
	hadRecentOutage := d.condition != serverUp && time.Since(d.outageSeen) < rateWindow
	hasKnownLimit := time.Since(d.limitSeen) < limitMemory

	switch {
	case hadRecentOutage:
		return max(d.untilAged(1, pauseAfterOutage), d.untilAged(attemptsAfterOutage, rateWindow))
	case d.isCrowded() && !hasKnownLimit:
		return 0
	}
	return d.untilAged(attemptsPerWindow, rateWindow)
}

// isCrowded reports whether more clusters need connections of their own than the rate allows at once. The caller holds d.mu.
func (d *door) isCrowded() bool { return len(d.endpoints) > attemptsPerWindow }

// looksLimited reports whether `ufw limit` explains why the last attempt was refused. That rule refuses the sixth attempt, or an
// earlier attempt if up to two connections came from other programs. Only several clusters make that many connections to a healthy
// server. The caller holds d.mu.
func (d *door) looksLimited() bool {
	if d.condition == serverDown {
		return false
	}

	const fromOthers = 2
	enoughConnections := min(len(d.attempts), len(d.endpoints)) > attemptsPerWindow-fromOthers
	// If the refused attempt is the seventh in the window, the server let a sixth attempt through, which the rule would not have done.
	sixthGotThrough := d.untilAged(attemptsPerWindow+2, rateWindow-2*time.Second) > 0
	return enoughConnections && !sixthGotThrough
}

// untilAged returns the time until the nth most recent attempt is as old as age. It returns 0 if that attempt is older already, or
// if there were fewer attempts. The caller holds d.mu.
func (d *door) untilAged(nth int, age time.Duration) time.Duration {
	if len(d.attempts) < nth {
		return 0
	}
	return max(0, age-time.Since(d.attempts[len(d.attempts)-nth]))
}

// recordAttempt records an attempt to open a connection, both for the rate limit and for whether the server is up. failure is nil if
// the attempt succeeded. The result says whether the server seems to limit the rate as `ufw limit` does. The caller then waits and
// tries again, and does not report an outage.
func (d *door) recordAttempt(began time.Time, failure *Error, loopback bool) (hitLimit bool) {
	d.mu.Lock()
	defer d.mu.Unlock()

	now := time.Now()
	d.attempts = slices.DeleteFunc(d.attempts, func(at time.Time) bool { return now.Sub(at) >= rateWindow })

	refused := wasRefused(failure)
	switch {
	case loopback: // ufw doesn't limit these connections.
	case failure == nil, refused: // The firewall counted the packet that got the answer, which may have been a late retransmission.
		d.attempts = append(d.attempts, now)
	case failure.symptom == noAnswer:
		d.attempts = append(d.attempts, began)
	} // After any other error, such as a missing route or an unknown name, no packet has reached the server.

	switch {
	case refused && d.looksLimited():
		d.limitSeen = now
		// The firewall counted the refusal more than once, so wait for a whole window.
		d.attempts = slices.Repeat([]time.Time{now}, attemptsPerWindow)
		return true
	// Only the errors of an unreachable server have a symptom, such as "doesn't answer".
	case refused, failure != nil && failure.symptom != "":
		d.recordOutage(failure)
	case failure == nil && d.condition == serverDown:
		d.condition = serverReturning
	}

	return false
}

// wasRefused reports whether an attempt was rejected, as a firewall would do it. failure is nil for an attempt that succeeded.
func wasRefused(failure *Error) bool {
	if failure == nil {
		return false
	}
	return failure.symptom == refuses || failure.symptom == closesEarly || failedBehindBastion(failure)
}

// failedBehindBastion reports whether a bastion tried to connect and failed, as opposed to a bastion that forbids forwarding.
func failedBehindBastion(err error) bool {
	refused, ok := errors.AsType[*ssh.OpenChannelError](err)
	return ok && refused.Reason == ssh.ConnectionFailed
}

// isLoopback reports whether an attempt to connect to ep went to a loopback address. nc and err are the results of the attempt, and
// contain the resolved address. Behind a bastion only the configured address counts, because only the bastion can resolve the name.
func isLoopback(ep endpoint, nc net.Conn, err error) bool {
	addr := ep.Addr
	opErr, isOpErr := errors.AsType[*net.OpError](err)
	errorHasAddr := isOpErr && opErr.Addr != nil
	if ep.Via == "" && errorHasAddr {
		addr = opErr.Addr.String()
	} else if tcp, ok := nc.(*net.TCPConn); ok {
		addr = tcp.RemoteAddr().String()
	}

	host, _, _ := net.SplitHostPort(addr)
	ip, _ := netip.ParseAddr(host)
	return ip.IsLoopback() || host == "localhost"
}
