package source

import (
	"slices"
	"strconv"
	"strings"
)

// Kubernetes, and links between containers, describe each service in environment variables of every process. The variables of a service
// called alsbot, or alsbot-http, begin with ALSBOT_. They can't be mistaken for keys of the config: the variable of a key has two
// underscores between its words, and no key has an address of this form as its value.
var (
	linkName  = Form(`^([A-Z0-9]+_)*(SERVICE_HOST|SERVICE_PORT(_[A-Z0-9]+)*|PORT_[0-9]+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?|ENV_[^=]+)$`)
	linkValue = Form(`^ALSBOT_([A-Z0-9]+_)*(PORT=(tcp|udp|sctp)://|NAME=/)`)
)

// IsLink reports whether a container platform made a variable to describe a service. variable is written ALSBOT_NAME=VALUE.
func IsLink(variable string) bool {
	name, _, _ := strings.Cut(strings.TrimPrefix(variable, "ALSBOT_"), "=")
	return linkName().MatchString(name) || linkValue().MatchString(variable)
}

// InOrder compares two variables, written NAME=VALUE, by the parts of their names. It compares numbers by value, so that element 10 of
// a list comes after element 9.
func InOrder(a, b string) int {
	nameA, _, _ := strings.Cut(a, "=")
	nameB, _, _ := strings.Cut(b, "=")
	return slices.CompareFunc(strings.Split(nameA, "__"), strings.Split(nameB, "__"), compareParts)
}

// compareParts compares two parts of variables' names: as numbers if both are numbers, and otherwise as texts.
func compareParts(a, b string) int {
	numberA, errA := strconv.Atoi(a)
	numberB, errB := strconv.Atoi(b)
	if errA == nil && errB == nil {
		return numberA - numberB
	}
	return strings.Compare(a, b)
}

// Split splits a text at commas, trims the spaces around the parts, and omits empty parts.
func Split(value string) []string {
	var parts []string
	for part := range strings.SplitSeq(value, ",") {
		part = strings.TrimSpace(part)
		if part != "" {
			parts = append(parts, part)
		}
	}
	return parts
}
