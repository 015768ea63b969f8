package kato

import (
	"net/netip"
	"strings"
)

// IsIP reports whether a word is an IP address, as kato names nodes.
func IsIP(s string) bool {
	a, err := netip.ParseAddr(s)
	return err == nil && a.Zone() == ""
}

// ByIP compares two addresses by number, for sorting. A text that is no address comes after all addresses.
func ByIP(a, b string) int {
	addrA, errA := netip.ParseAddr(a)
	addrB, errB := netip.ParseAddr(b)
	switch {
	case errA == nil && errB == nil:
		return addrA.Compare(addrB)
	case errA == nil:
		return -1
	case errB == nil:
		return 1
	}

	return strings.Compare(a, b)
}
