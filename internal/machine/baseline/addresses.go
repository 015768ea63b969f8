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
	// LeasedOn is the interface, if DHCP or a router assigned the address. Another address may replace it on that interface.
	LeasedOn string `json:"leased_on,omitempty"`
	// MayLeave is true for a floating address, and for the address of a network of containers or virtual machines.
	MayLeave bool `json:"may_leave,omitempty"`
}

// hostAddress is an address of one of the host's interfaces.
type hostAddress struct {
	ip     netip.Addr
	device string
	// isSecondary is true if the interface has an earlier address of the same family that isn't temporary.
	isSecondary, isLeased, isTemporary bool
}

var (
	// addressManagers lists the services that move floating addresses from host to host.
	addressManagers = Patterns{"keepalived", "pacemaker", "heartbeat", "ucarp", "ctdb", "vip-manager*"}
	// transientDevices lists the interfaces that come and go with containers, virtual machines or a floating address.
	transientDevices = Patterns{"docker*", "br-*", "veth*", "virbr*", "vnet*", "lx[cd]br*", "cni*", "podman*", "kube-*", "vrrp*"}
)

// maxAddresses limits the addresses of one service.
const maxAddresses = 50

// listenAddress returns the IP address of a local ADDRESS:PORT from ss. It returns the zero value if the socket listens on all addresses.
func listenAddress(local string) netip.Addr {
	text, _, _ := strings.Cut(local[:strings.LastIndex(local, ":")], "%")
	ip, err := netip.ParseAddr(strings.Trim(text, "[]"))
	if err != nil || ip.IsUnspecified() {
		return netip.Addr{}
	}

	return ip.Unmap()
}

// readAddresses reads the output of `ip -o address show`. It leaves out the addresses that can't be used yet, which ip calls tentative.
func (obs *Observation) readAddresses(output sections) {
	for _, line := range output["addresses"] {
		words := strings.Fields(line)
		if len(words) < 4 || slices.Contains(words, "tentative") {
			continue
		}

		text, _, _ := strings.Cut(words[3], "/")
		ip, err := netip.ParseAddr(text)
		if err != nil {
			continue
		}

		address := hostAddress{
			ip:          ip,
			device:      words[1],
			isLeased:    slices.Contains(words, "dynamic"),
			isTemporary: slices.Contains(words, "temporary") || ip.IsLinkLocalUnicast(),
		}
		address.isSecondary = obs.hasLastingAddress(address.device, ip)
		obs.addresses = append(obs.addresses, address)
	}
}

// hasLastingAddress reports whether an interface has an address that isn't temporary, in the family (IPv4 or IPv6) of sameFamilyAs.
func (obs Observation) hasLastingAddress(device string, sameFamilyAs netip.Addr) bool {
	return slices.ContainsFunc(obs.addresses, func(a hostAddress) bool {
		return a.device == device && a.ip.Is4() == sameFamilyAs.Is4() && !a.isTemporary
	})
}

// findAddress looks up ip among the host's addresses. All of 127.0.0.0/8 belongs to the host, although `ip` lists only one such address.
func (obs Observation) findAddress(ip netip.Addr) (address hostAddress, exists bool) {
	for _, a := range obs.addresses {
		if a.ip == ip {
			return a, true
		}
	}

	return hostAddress{ip: ip}, ip.Is4() && ip.IsLoopback()
}

// takeAddresses records the specific addresses on which each service listens. It leaves out temporary addresses and random ports.
func (b *Baseline) takeAddresses(obs Observation, _ Rules) {
	// A manager, such as keepalived, moves floating addresses between hosts. It adds them as secondary addresses of an interface.
	hasManager := slices.ContainsFunc(obs.units, func(u *Unit) bool { return u.runs() && addressManagers.HasUnit(u.Name) })

	for _, socket := range obs.listeners {
		i := b.index(socket.unit)
		if i < 0 || len(b.Services[i].Addresses) >= maxAddresses {
			continue
		}

		local, isOnHost := obs.findAddress(socket.address)
		isLasting := isOnHost && !local.isTemporary && socket.Number < firstRandomPort
		if !isLasting {
			continue
		}

		address := Address{At: netip.AddrPortFrom(socket.address, uint16(socket.Number))}
		isFloating := hasManager && local.isSecondary
		address.MayLeave = isFloating || transientDevices.match(local.device)
		if local.isLeased {
			address.LeasedOn = local.device
		}
		b.Services[i].Addresses = union(b.Services[i].Addresses, []Address{address})
	}
}

func (a Address) port() Port {
	return Port{Number: int(a.At.Port()), Public: !a.At.Addr().IsLoopback()}
}

// checkAddresses returns the IP addresses on which a service listened before a change, and that don't work now.
// absent contains those that the host lacks, except for those that may leave it, such as a floating address, or that a new lease replaced.
// unbound contains those that the host has, but on which nothing listens.
func (obs Observation) checkAddresses(s Service, ignore Patterns) (absent, unbound []Address) {
	isUnreadable := len(obs.addresses) == 0 || slices.Contains(obs.Gaps, NoPorts)
	if isUnreadable || ignore.hasPart(PartAddresses) {
		return nil, nil
	}

	for _, address := range s.Addresses {
		ip := address.At.Addr()
		if ignore.match(ip.String()) || ignore.hasPort(address.port().Number) {
			continue
		}

		_, isOnHost := obs.findAddress(ip)
		isBound := slices.ContainsFunc(obs.listeners, func(socket listener) bool {
			// A socket without a valid address listens on all addresses.
			hasAddress := socket.address == ip || !socket.address.IsValid()
			return hasAddress && socket.Number == address.port().Number
		})
		hasNewLease := obs.hasLastingAddress(address.LeasedOn, ip)

		switch {
		case isOnHost && !isBound:
			unbound = append(unbound, address)
		case !isOnHost && !address.MayLeave && !hasNewLease:
			absent = append(absent, address)
		}
	}

	return absent, unbound
}

// compareAddresses returns a loss for each IP address on which a service listened before a change, and that the host now lacks.
// It also returns one for each address that the host still has, but on which the running service no longer listens.
// It skips a port that is closed to all its former clients, because comparePorts reports that loss.
func (b Baseline) compareAddresses(obs Observation, ignore Patterns) (losses []Loss) {
	for _, s := range b.watched(obs, ignore) {
		absent, _ := obs.checkAddresses(s, ignore)
		for _, a := range absent {
			losses = union(losses, []Loss{{Kind: AddressGone, Name: a.At.Addr().String()}})
		}
	}

	for s := range b.upAgain(obs, ignore) {
		_, unbound := obs.checkAddresses(s, ignore)
		for _, a := range unbound {
			if !obs.lacksPort(a.port()) {
				losses = append(losses, a.closedLoss(s))
			}
		}
	}

	return losses
}

// closedLoss returns the loss which says that a service no longer listens on the address.
func (a Address) closedLoss(s Service) Loss {
	return Loss{Kind: AddressClosed, Part: PartAddresses, Name: s.Name, Port: a.port().Number, Detail: a.At.Addr().String()}
}
