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

// Bastions are the route to a cluster. The bastion nearest to alsbot comes first. They are written as a list, or as one text with commas.
// A bastion without a key of its own may be written as its host alone.
type Bastions []Bastion

var (
	bastionType  = reflect.TypeFor[Bastion]()
	bastionsType = reflect.TypeFor[Bastions]()
)

// IsZero reports whether no bastion has SSH keys of its own, so that the text in Cluster.Via describes the bastions completely.
// The config's digest and its printed form then contain only that text.
func (bs Bastions) IsZero() bool {
	return !slices.ContainsFunc(bs, func(b Bastion) bool { return b.IdentityFile != "" || b.Identities != nil })
}

// String returns the hosts, separated by commas.
func (bs Bastions) String() string {
	var hosts []string
	for _, b := range bs {
		hosts = append(hosts, b.Host)
	}
	return strings.Join(hosts, ",")
}

// hasShortForm reports whether a type that has several values may also be written as one text.
func hasShortForm(t reflect.Type) bool {
	return t == bastionType || t == bastionsType || t == hostType || t == hostsType
}

// expandShortForm turns a bastion, a host or a list of them that is written as one text into the map or the list that the text stands for.
// For example, the hosts "web1,web2" become [{address: web1}, {address: web2}]. t is the type that the text is read as.
func expandShortForm(text string, t reflect.Type) any {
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
		list = append(list, expandShortForm(host, t.Elem()))
	}

	return list
}

// check checks that each bastion is written user@host:port. A single bastion needs no list, so its mistake is reported without an index.
func (bs Bastions) check(r *report, key string) {
	for i, b := range bs {
		bastionKey := key
		if len(bs) > 1 {
			bastionKey = at(key, i)
		}
		if user, addr, ok := hostform.CutUser(b.Host); ok && hostform.IsUserBeforeHost(user) {
			r.checkHostPort(bastionKey, addr)
		} else {
			r.add(bastionKey, "%s should be a login name, a host and a port, such as ops@bastion.example.com:22", shown(b.Host))
		}
	}
}
