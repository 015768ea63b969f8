package firstconfig

import (
	"context"
	"net"
	"os"
	"slices"
	"strings"

	"alsbot/executor"
	"alsbot/internal/text/hostform"
)

// This file follows ssh's settings for a host through its bastions.

// route is how a host is reached.
type route struct {
	address, user, knownHosts string
	keys                      keys
	via                       []bastion
	notes                     []string
}

// bastion is a host on the way.
type bastion struct {
	user, address string
	keys          keys
}

func (b bastion) host() string { return b.user + "@" + b.address }

func (b bastion) equals(other bastion) bool {
	return b.host() == other.host() && b.keys.text() == other.keys.text()
}

func viaText(via []bastion) string {
	var hosts []string
	for _, b := range via {
		hosts = append(hosts, b.host())
	}
	return strings.Join(hosts, ",")
}

// leftOutError says, as a clause, why alsbot can't reach a host as ssh does.
type leftOutError string

func (l leftOutError) Error() string { return string(l) }

// maxBastions ends a config in which a bastion is reached through itself.
const maxBastions = 8

// routeTo returns how ssh reaches a host, through at most room further bastions.
func (s *SSH) routeTo(ctx context.Context, w Wanted, space int) (to route, err error) {
	set, refused, err := s.settingsOf(ctx, w)
	if err != nil {
		return to, err
	}

	for _, o := range refused {
		to.notes = append(to.notes, notTakenOver("the option "+o.name(), "the ssh of this machine refuses it for this host"))
	}

	to.address = net.JoinHostPort(set.one("hostname"), set.one("port"))
	to.user = set.one("user")
	if parsed, err := hostform.ParseOne(to.address); err != nil || parsed.User != "" || !hostform.IsUser(to.user) {
		return to, leftOutError("alsbot doesn't accept its user or its address, " + to.user + "@" + to.address)
	}

	var fileNotes []string
	to.keys, fileNotes = keysOf(set, w.options())
	to.notes = slices.Concat(to.notes, fileNotes, s.keyNotes(ctx, to.keys), unsupportedNotes(set, s.defaults))
	to.knownHosts = chooseKnownHosts(&to, set)
	isNotInherited := func(o option) bool { return o.flag != 'F' || slices.Contains(refused, o) }
	hops, err := hopsOf(&to, set, slices.DeleteFunc(w.options(), isNotInherited))
	if err != nil {
		return to, err
	}

	err = s.addBastions(ctx, &to, hops, space)
	return to, err
}

// hopsOf returns the bastions of a ProxyCommand or a ProxyJump. As in ssh, those of a ProxyJump get the host's options -F, and only the
// first one may have bastions of its own.
func hopsOf(to *route, set settings, configFiles []option) (hops []Wanted, err error) {
	if command := set.one("proxycommand"); command != "" {
		f, forwards := forwarderTo(set.one("hostname"), set.one("port"), set.withTokens(command))
		if !forwards {
			return nil, leftOutError("alsbot runs no ProxyCommand. It can use a bastion, which ssh calls ProxyJump")
		}
		if f.usesNetcat {
			to.notes = append(to.notes, "alsbot runs no netcat on the bastion, so the bastion's sshd needs AllowTcpForwarding")
		}
		return []Wanted{f.bastion}, nil
	}

	for i, text := range strings.FieldsFunc(set.withTokens(set.one("proxyjump")), func(r rune) bool { return r == ',' }) {
		hop := Wanted{before: configFiles}
		if hop.Host, err = hostform.ParseOne(strings.TrimPrefix(text, "ssh://")); err != nil {
			return nil, leftOutError("its bastion " + text + " " + err.Error())
		}
		if i > 0 {
			hop.after = []option{{'J', "none"}}
		}
		hops = append(hops, hop)
	}

	return hops, nil
}

func (s *SSH) addBastions(ctx context.Context, to *route, hops []Wanted, space int) error {
	for _, hop := range hops {
		if space == 0 {
			return leftOutError("its bastions are reached through each other")
		}

		through, err := s.routeTo(ctx, hop, space-1)
		if err != nil {
			return err
		}
		if !hostform.IsUserBeforeHost(through.user) {
			return leftOutError("the login name at its bastion has a space, a comma or a colon")
		}

		for _, note := range through.notes {
			if !slices.Contains(to.notes, note) {
				to.notes = append(to.notes, "for the bastion "+hop.label()+", "+note)
			}
		}

		to.via = append(append(to.via, through.via...), bastion{through.user, through.address, through.keys})
	}

	// An inventory often gives all hosts one bastion, and lists that bastion too. It needs no way through itself.
	if last := len(to.via) - 1; last >= 0 && to.via[last].equals(bastion{to.user, to.address, to.keys}) {
		to.via = to.via[:last]
	}
	return nil
}

// chooseKnownHosts returns the first of ssh's files that has the host's key, or else the file in which ssh would add it.
func chooseKnownHosts(to *route, set settings) string {
	var files []string
	for _, file := range strings.Fields(set.one("userknownhostsfile")) {
		if file != os.DevNull {
			files = append(files, set.path(file))
		}
	}

	if len(files) == 0 {
		to.notes = append(to.notes, "ssh keeps no host key for it, but alsbot always checks host keys")
		files = []string{set.path("~/.ssh/known_hosts")}
	}

	for _, file := range slices.Concat(files, strings.Fields(set.one("globalknownhostsfile"))) {
		if len(executor.KnownKeys(executor.Target{Addr: to.address, KnownHosts: file})) > 0 {
			return file
		}
	}

	return files[0]
}
