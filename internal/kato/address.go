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

// ByIP orders addresses by number. What is no address comes last.
func ByIP(a, b string) int {
	x, errX := netip.ParseAddr(a)
	y, errY := netip.ParseAddr(b)
	switch {
	case errX == nil && errY == nil:
		return x.Compare(y)
	case errX == nil:
		return -1
	case errY == nil:
		return 1
	}

	return strings.Compare(a, b)
}
