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

// bastion is a jump host on the route to a host.
type bastion struct {
	user, address string
	keys          keys
}

func (b bastion) userAtAddress() string { return b.user + "@" + b.address }

func (b bastion) equals(other bastion) bool {
	return b.userAtAddress() == other.userAtAddress() && b.keys.text() == other.keys.text()
}

// viaText returns bastions as the config's `via` has them: user@address, separated by commas.
func viaText(via []bastion) string {
	var hosts []string
	for _, b := range via {
		hosts = append(hosts, b.userAtAddress())
	}
	return strings.Join(hosts, ",")
}

// leftOutError says, as a clause, why alsbot can't reach a host as ssh does.
type leftOutError string

func (l leftOutError) Error() string { return string(l) }

// maxBastions limits how deeply bastions may be nested. That ends the recursion for a bastion that is reached through itself.
const maxBastions = 8

// routeTo returns how ssh reaches a host: its address, user, keys, known_hosts file and bastions. depthLeft is how many more levels of
// bastions may follow. The error is a leftOutError if alsbot can't take that route, so that the host is left out of the config.
func (s *SSH) routeTo(ctx context.Context, w Wanted, depthLeft int) (to route, err error) {
	set, refused, err := s.settingsOf(ctx, w)
	if err != nil {
		return to, err
	}

	for _, o := range refused {
		to.notes = append(to.notes, notTakenOver("the option "+o.name(), "the ssh of this machine refuses it for this host"))
	}

	to.address = net.JoinHostPort(set.first("hostname"), set.first("port"))
	to.user = set.first("user")
	parsed, err := hostform.ParseOne(to.address)
	isValidAddress := err == nil && parsed.User == ""
	if !isValidAddress || !hostform.IsUser(to.user) {
		return to, leftOutError("alsbot doesn't accept its user or its address, " + to.user + "@" + to.address)
	}

	var fileNotes []string
	to.keys, fileNotes = keysOf(set, w.options())
	to.notes = slices.Concat(to.notes, fileNotes, s.keyNotes(ctx, to.keys), unsupportedNotes(set, s.defaults))
	to.knownHosts = chooseKnownHosts(&to, set)

	var configFiles []option
	for _, o := range w.options() {
		if o.flag == 'F' && !slices.Contains(refused, o) {
			configFiles = append(configFiles, o)
		}
	}

	hops, err := hopsOf(&to, set, configFiles)
	if err != nil {
		return to, err
	}

	err = s.addBastions(ctx, &to, hops, depthLeft)
	return to, err
}

// hopsOf returns the bastions of a host's ProxyCommand or ProxyJump, and may add a note to the route. As in ssh, the bastions of a
// ProxyJump get configFiles, which are the host's options -F, and only the first bastion may have bastions of its own.
func hopsOf(to *route, set settings, configFiles []option) (hops []Wanted, err error) {
	if command := set.first("proxycommand"); command != "" {
		f, forwards := forwarderTo(set.first("hostname"), set.first("port"), set.withTokens(command))
		if !forwards {
			return nil, leftOutError("alsbot runs no ProxyCommand. It can use a bastion, which ssh calls ProxyJump")
		}
		if f.usesNetcat {
			to.notes = append(to.notes, "alsbot runs no netcat on the bastion, so the bastion's sshd needs AllowTcpForwarding")
		}
		return []Wanted{f.bastion}, nil
	}

	jumps := strings.FieldsFunc(set.withTokens(set.first("proxyjump")), func(r rune) bool { return r == ',' })
	for i, text := range jumps {
		hop := Wanted{before: configFiles}
		if hop.Host, err = hostform.ParseOne(strings.TrimPrefix(text, "ssh://")); err != nil {
			return nil, leftOutError("its bastion " + text + " " + err.Error())
		}
		// This is `-J none`, because a later bastion is reached through those before it.
		if i > 0 {
			hop.after = []option{{'J', "none"}}
		}
		hops = append(hops, hop)
	}

	return hops, nil
}

// addBastions appends each hop, which is a bastion before a host, to the host's route. It asks ssh how it reaches the hop, and puts the
// hop's own bastions first. It also copies the warnings about the hop into to.notes. depthLeft limits how deeply bastions may be nested.
func (s *SSH) addBastions(ctx context.Context, to *route, hops []Wanted, depthLeft int) error {
	for _, hop := range hops {
		if depthLeft == 0 {
			return leftOutError("its bastions are reached through each other")
		}

		hopRoute, err := s.routeTo(ctx, hop, depthLeft-1)
		if err != nil {
			return err
		}
		if !hostform.IsUserBeforeHost(hopRoute.user) {
			return leftOutError("the login name at its bastion has a space, a comma or a colon")
		}

		for _, note := range hopRoute.notes {
			if !slices.Contains(to.notes, note) {
				to.notes = append(to.notes, "for the bastion "+hop.label()+", "+note)
			}
		}

		to.via = append(to.via, hopRoute.via...)
		to.via = append(to.via, bastion{hopRoute.user, hopRoute.address, hopRoute.keys})
	}

	// An inventory often gives all hosts one bastion, and lists that bastion as a host too. The bastion needs no route through itself.
	if last := len(to.via) - 1; last >= 0 && to.via[last].equals(bastion{to.user, to.address, to.keys}) {
		to.via = to.via[:last]
	}
	return nil
}

// chooseKnownHosts returns the first of ssh's known_hosts files that contains the host's key, or else the file to which ssh would add the
// key. If ssh keeps no host keys, it adds a note to the route.
func chooseKnownHosts(to *route, set settings) string {
	var files []string
	for _, file := range strings.Fields(set.first("userknownhostsfile")) {
		if file != os.DevNull {
			files = append(files, set.path(file))
		}
	}

	if len(files) == 0 {
		to.notes = append(to.notes, "ssh keeps no host key for it, but alsbot always checks host keys")
		files = []string{set.path("~/.ssh/known_hosts")}
	}

	for _, file := range slices.Concat(files, strings.Fields(set.first("globalknownhostsfile"))) {
		if len(executor.KnownKeys(executor.Target{Addr: to.address, KnownHosts: file})) > 0 {
			return file
		}
	}

	return files[0]
}
