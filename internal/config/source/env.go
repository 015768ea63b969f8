package source

import (
	"slices"
	"strconv"
	"strings"
)

// Kubernetes, and links of containers, describe each service in variables of
// every process. Those of a service called alsbot, or alsbot-http, begin with
// ALSBOT_. Their names and values can't be those of a key: a key has two
// underscores between its words, and no key is an address of this form.
var (
	linkName  = Form(`^([A-Z0-9]+_)*(SERVICE_HOST|SERVICE_PORT(_[A-Z0-9]+)*|PORT_[0-9]+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?|ENV_[^=]+)$`)
	linkValue = Form(`^ALSBOT_([A-Z0-9]+_)*(PORT=(tcp|udp|sctp)://|NAME=/)`)
)

// IsLink reports whether a container platform has made a variable, which is written ALSBOT_NAME=VALUE.
func IsLink(variable string) bool {
	name, _, _ := strings.Cut(strings.TrimPrefix(variable, "ALSBOT_"), "=")
	return linkName().MatchString(name) || linkValue().MatchString(variable)
}

// InOrder sorts variables so that element 10 comes after element 9.
func InOrder(a, b string) int {
	nameA, _, _ := strings.Cut(a, "=")
	nameB, _, _ := strings.Cut(b, "=")
	return slices.CompareFunc(strings.Split(nameA, "__"), strings.Split(nameB, "__"), func(x, y string) int {
		i, errX := strconv.Atoi(x)
		j, errY := strconv.Atoi(y)
		if errX == nil && errY == nil {
			return i - j
		}
		return strings.Compare(x, y)
	})
}

// Split splits at commas and trims spaces around the parts.
func Split(value string) []string {
	var parts []string
	for p := range strings.SplitSeq(value, ",") {
		p = strings.TrimSpace(p)
		if p != "" {
			parts = append(parts, p)
		}
	}
	return parts
}
