package config

import (
	"reflect"
	"slices"
	"strings"

	"alsbot/internal/text/hostform"
)

// Bastion is a host through which alsbot reaches a cluster's nodes, or the next bastion.
type Bastion struct {
	Host         string      `koanf:"host"`          // Host is written user@host:port.
	IdentityFile string      `koanf:"identity_file"` // Without IdentityFile and Identities, the bastion gets the cluster's keys.
	Identities   *Identities `koanf:"identities" json:",omitempty"`
}

// Bastions are the way to a cluster, the nearest to alsbot first. They are written as
// a list, or as one text with commas. A bastion without a key of its own may be
// written as its host alone.
type Bastions []Bastion

var (
	bastionType  = reflect.TypeFor[Bastion]()
	bastionsType = reflect.TypeFor[Bastions]()
)

// IsZero reports whether Cluster.Via says everything about the bastions. The config's
// digest and its printed form then have only that text.
func (all Bastions) IsZero() bool {
	return !slices.ContainsFunc(all, func(b Bastion) bool { return b.IdentityFile != "" || b.Identities != nil })
}

// String returns the hosts, separated by commas.
func (all Bastions) String() string {
	var hosts []string
	for _, b := range all {
		hosts = append(hosts, b.Host)
	}
	return strings.Join(hosts, ",")
}

// hasShortForm reports whether a type that has several values may also be written as one text.
func hasShortForm(t reflect.Type) bool {
	return t == bastionType || t == bastionsType || t == hostType || t == hostsType
}

// spelledOut turns the short form of a bastion, a host or a list of them, which is one text, into the map or the list that it stands for.
func spelledOut(text string, t reflect.Type) any {
	switch {
	case t == bastionType:
		return map[string]any{"host": strings.TrimSpace(text)}
	case t == hostType:
		return map[string]any{"address": strings.TrimSpace(text)}
	case text == "":
		return nil
	}

	var list []any
	for host := range strings.SplitSeq(text, ",") {
		list = append(list, spelledOut(host, t.Elem()))
	}

	return list
}

func (all Bastions) check(r *report, p string) {
	for i, b := range all {
		place := p
		if len(all) > 1 {
			place = at(p, i)
		}
		if user, addr, ok := hostform.CutUser(b.Host); ok && hostform.IsUserBeforeHost(user) {
			r.hostPort(place, addr)
		} else {
			r.add(place, "%s should be a login name, a host and a port, such as ops@bastion.example.com:22", shown(b.Host))
		}
	}
}
