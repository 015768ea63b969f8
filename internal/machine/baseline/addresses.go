package baseline

import (
	"net/netip"
	"slices"
	"strings"
)

// This file has the part that is about the specific addresses on which services listen.

// Address is a specific address and port on which a service listens.
type Address struct {
	At netip.AddrPort `json:"at"`
	// LeasedOn is the interface, if DHCP or a router assigned the address. Another one may take its place there.
	LeasedOn string `json:"leased_on,omitempty"`
	// MayLeave is true for a floating address, and for that of a network of containers or virtual machines.
	MayLeave bool `json:"may_leave,omitempty"`
}

// hostAddress is an address of one of the host's interfaces.
type hostAddress struct {
	ip     netip.Addr
	device string
	// isAdded is true if the interface has an earlier address of the same family.
	isAdded, isLeased, isTemporary bool
}

var (
	// movesAddresses has the services that pass addresses from host to host.
	movesAddresses = Patterns{"keepalived", "pacemaker", "heartbeat", "ucarp", "ctdb", "vip-manager*"}
	// passingDevices has the interfaces that come and go with guests, or with a floating address.
	passingDevices = Patterns{"docker*", "br-*", "veth*", "virbr*", "vnet*", "lx[cd]br*", "cni*", "podman*", "kube-*", "vrrp*"}
)

// maxAddresses limits the addresses of one service.
const maxAddresses = 50

// listenAddress returns the address in a local address of ss. It returns the zero value if a socket listens on all addresses.
func listenAddress(local string) netip.Addr {
	text, _, _ := strings.Cut(local[:strings.LastIndex(local, ":")], "%")
	ip, err := netip.ParseAddr(strings.Trim(text, "[]"))
	if err != nil || ip.IsUnspecified() {
		return netip.Addr{}
	}

	return ip.Unmap()
}

// readAddresses reads the output of `ip -o address show`. It leaves out the addresses that can't be used yet.
func (l *Observation) readAddresses(all sections) {
	for _, line := range all["addresses"] {
		words := strings.Fields(line)
		if len(words) < 4 || slices.Contains(words, "tentative") {
			continue
		}

		text, _, _ := strings.Cut(words[3], "/")
		ip, err := netip.ParseAddr(text)
		if err != nil {
			continue
		}

		found := hostAddress{ip: ip, device: words[1], isLeased: slices.Contains(words, "dynamic"),
			isTemporary: slices.Contains(words, "temporary") || ip.IsLinkLocalUnicast()}
		found.isAdded = slices.ContainsFunc(l.addresses, func(earlier hostAddress) bool { return earlier.isLasting(found.device, ip) })
		l.addresses = append(l.addresses, found)
	}
}

// isLasting reports whether an address is on an interface, has the family of another address, and isn't temporary.
func (a hostAddress) isLasting(device string, like netip.Addr) bool {
	return a.device == device && a.ip.Is4() == like.Is4() && !a.isTemporary
}

// findAddress returns one of the host's addresses. All of 127.0.0.0/8 is the host's, although ip lists only one of them.
func (l Observation) findAddress(ip netip.Addr) (found hostAddress, exists bool) {
	for _, a := range l.addresses {
		if a.ip == ip {
			return a, true
		}
	}

	return hostAddress{ip: ip}, ip.Is4() && ip.IsLoopback()
}

func (b *Baseline) takeAddresses(l Observation, _ Rules) {
	hasManager := slices.ContainsFunc(l.units, func(u *Unit) bool { return u.runs() && movesAddresses.HasUnit(u.Name) })

	for _, on := range l.listeners {
		i := b.index(on.unit)
		own, isOwn := l.findAddress(on.address)
		isLasting := isOwn && !own.isTemporary && on.Number < firstRandomPort
		if i < 0 || !isLasting || len(b.Services[i].Addresses) >= maxAddresses {
			continue
		}

		a := Address{At: netip.AddrPortFrom(on.address, uint16(on.Number))}
		isFloating := hasManager && own.isAdded
		a.MayLeave = isFloating || passingDevices.match(own.device)
		if own.isLeased {
			a.LeasedOn = own.device
		}
		b.Services[i].Addresses = union(b.Services[i].Addresses, []Address{a})
	}
}

func (a Address) port() Port {
	return Port{Number: int(a.At.Port()), Public: !a.At.Addr().IsLoopback()}
}

// checkAddresses returns those of a service's addresses that the host lacks, and those that it has and on which nothing listens.
func (l Observation) checkAddresses(s Service, ignore Patterns) (absent, unbound []Address) {
	if len(l.addresses) == 0 || slices.Contains(l.Gaps, NoPorts) || ignore.hasPart(PartAddresses) {
		return nil, nil
	}

	for _, a := range s.Addresses {
		ip := a.At.Addr()
		if ignore.match(ip.String()) || ignore.hasPort(a.port().Number) {
			continue
		}

		_, isOwn := l.findAddress(ip)
		isBound := slices.ContainsFunc(l.listeners, func(on listener) bool {
			hasAddress := on.address == ip || !on.address.IsValid()
			return hasAddress && on.Number == a.port().Number
		})
		hasNewLease := slices.ContainsFunc(l.addresses, func(other hostAddress) bool { return other.isLasting(a.LeasedOn, ip) })

		switch {
		case isOwn && !isBound:
			unbound = append(unbound, a)
		case !isOwn && !a.MayLeave && !hasNewLease:
			absent = append(absent, a)
		}
	}

	return absent, unbound
}

// compareAddresses leaves a port that is closed to all its former clients to comparePorts.
func (b Baseline) compareAddresses(l Observation, ignore Patterns) (losses []Loss) {
	for _, s := range b.watched(l, ignore) {
		absent, _ := l.checkAddresses(s, ignore)
		for _, a := range absent {
			losses = union(losses, []Loss{{Kind: AddressGone, Name: a.At.Addr().String()}})
		}
	}

	for s := range b.back(l, ignore) {
		_, unbound := l.checkAddresses(s, ignore)
		for _, a := range unbound {
			if !l.lacks(a.port()) {
				losses = append(losses, a.closedOn(s))
			}
		}
	}

	return losses
}

func (a Address) closedOn(s Service) Loss {
	return Loss{Kind: AddressClosed, Part: PartAddresses, Name: s.Name, Port: a.port().Number, Detail: a.At.Addr().String()}
}
