package firstconfig

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"alsbot/executor"
	"alsbot/internal/setup/hostform"
	"alsbot/internal/text/printed"
)

// This file asks `ssh -G`, which prints the settings for a host after all of ssh's config files, and connects to nothing.

// SSH asks the ssh of this machine.
type SSH struct {
	// ConfigFile takes the place of ~/.ssh/config, as with ssh -F. It may be "".
	ConfigFile string

	usable sync.Map // usable says for each key file, and for the agent as "", why alsbot can't log in with it; nil if it can.
}

// way is how a host is reached.
type way struct {
	address, user, key, knownHosts string
	via                            []bastion
	notes                          []string
}

// bastion is a host on the way. host is written user@host:port.
type bastion struct{ host, key string }

func viaText(via []bastion) string {
	var hosts []string
	for _, b := range via {
		hosts = append(hosts, b.host)
	}
	return strings.Join(hosts, ",")
}

// leftOutError says, as a clause, why alsbot can't reach a host as ssh does.
type leftOutError string

func (l leftOutError) Error() string { return string(l) }

// settings has the values of each key that `ssh -G` has printed.
type settings map[string][]string

func (s settings) one(key string) string {
	if len(s[key]) == 0 || s[key][0] == "none" {
		return ""
	}
	return s[key][0]
}

// askLimit ends an ssh whose config runs a command that hangs.
const askLimit = 30 * time.Second

func (s *SSH) ask(ctx context.Context, w Wanted) (settings, error) {
	args := []string{"-G"}
	for _, option := range [][2]string{{"-F", s.ConfigFile}, {"-l", w.User}, {"-p", w.Port}, {"-J", w.Jump}} {
		if option[1] != "" {
			args = append(args, option[:]...)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	cmd := exec.CommandContext(ctx, "ssh", append(args, "--", w.Host.Host)...)
	var complaint bytes.Buffer
	cmd.Stderr = &complaint
	output, err := cmd.Output()
	if errors.Is(err, exec.ErrNotFound) {
		return nil, errors.New("ssh isn't installed, and alsbot asks it how to reach your hosts: install openssh-client")
	}
	if err != nil {
		why := cmp.Or(printed.Printable(strings.Join(printed.Lines(complaint.Bytes()), " "), 300), err.Error())
		return nil, fmt.Errorf("`ssh -G %s` has failed: %s", w.Host.Host, why)
	}
	found := settings{}
	for line := range strings.Lines(string(output)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		found[key] = append(found[key], value)
	}
	return found, nil
}

// maxBastions ends a config in which a bastion is reached through itself.
const maxBastions = 8

// wayTo returns how ssh reaches a host.
func (s *SSH) wayTo(ctx context.Context, w Wanted) (way, error) {
	return s.wayWithin(ctx, w, maxBastions)
}

func (s *SSH) wayWithin(ctx context.Context, w Wanted, bastions int) (to way, err error) {
	set, err := s.ask(ctx, w)
	if err != nil {
		return to, err
	}
	to.address = net.JoinHostPort(set.one("hostname"), set.one("port"))
	to.user = set.one("user")
	if _, err := hostform.ParseOne(to.user + "@" + to.address); err != nil {
		return to, leftOutError("alsbot doesn't accept its user or its address, " + to.user + "@" + to.address)
	}
	path := set.paths(w.Host.Host)
	to.key = s.chooseKey(ctx, &to, w, set, path)
	to.knownHosts = chooseKnownHosts(&to, set, path)
	for _, one := range []struct{ key, note string }{
		{"hostkeyalias", "HostKeyAlias isn't taken over: alsbot looks the host key up under the address"},
		{"certificatefile", "CertificateFile isn't taken over: alsbot uses the file KEY-cert.pub beside the key"},
		{"identityagent", "IdentityAgent isn't taken over: alsbot uses the agent at SSH_AUTH_SOCK"},
	} {
		if set.one(one.key) != "" {
			to.notes = append(to.notes, one.note)
		}
	}
	jump := set.one("proxyjump")
	if command := set.one("proxycommand"); command != "" {
		if jump = jumpOf(command); jump == "" {
			return to, leftOutError("alsbot runs no ProxyCommand. It can use a bastion, which ssh calls ProxyJump")
		}
	}
	return to, s.addBastions(ctx, &to, jump, bastions)
}

// addBastions adds the bastions of a ProxyJump. As in ssh, only the first one may have bastions of its own.
func (s *SSH) addBastions(ctx context.Context, to *way, jump string, room int) error {
	for i, text := range strings.FieldsFunc(jump, func(r rune) bool { return r == ',' }) {
		hop, err := hostform.ParseOne(strings.TrimPrefix(text, "ssh://"))
		if err != nil {
			return leftOutError("its bastion " + text + " " + err.Error())
		}
		if room == 0 {
			return leftOutError("its bastions are reached through each other")
		}
		wanted := Wanted{Host: hop}
		if i > 0 {
			wanted.Jump = "none"
		}
		through, err := s.wayWithin(ctx, wanted, room-1)
		if err != nil {
			return err
		}
		to.via = append(append(to.via, through.via...), bastion{through.user + "@" + through.address, through.key})
	}
	return nil
}

// forwarding matches the ProxyCommand that people wrote before ssh had ProxyJump. One of its groups is the bastion.
var forwarding = regexp.MustCompile(`^(?:exec )?(?:/usr/bin/)?ssh (?:-q )?` +
	`(?:-W ['"]?\[?%h\]?:%p['"]? (?:-q )?([^-\s]\S*)|([^-\s]\S*) (?:-q )?-W ['"]?\[?%h\]?:%p['"]?)(?: -q)?$`)

// jumpOf returns the bastion of a ProxyCommand that only forwards through one, or "".
func jumpOf(command string) string {
	m := forwarding.FindStringSubmatch(strings.Join(strings.Fields(command), " "))
	if m == nil {
		return ""
	}
	return m[1] + m[2]
}

// paths returns a function that fills in ~ and ssh's tokens, and makes a path absolute.
func (s settings) paths(alias string) func(string) string {
	var home, own string
	if me, err := user.Current(); err == nil { // ssh takes the home directory from the user's account, and not from $HOME.
		home, own = me.HomeDir, me.Username
	}
	tokens := strings.NewReplacer("%%", "%", "%d", home, "%u", own, "%h", s.one("hostname"), "%n", alias, "%p", s.one("port"),
		"%r", s.one("user"))
	return func(path string) string {
		if rest, inHome := strings.CutPrefix(path, "~/"); inHome {
			path = filepath.Join(home, rest)
		}
		absolute, _ := filepath.Abs(tokens.Replace(path)) // Without a working directory, the path is "" and isn't found.
		return absolute
	}
}

// defaultKey matches the keys that ssh tries if its config names none.
var defaultKey = regexp.MustCompile(`^~/\.ssh/id_(rsa|dsa|ecdsa|ed25519|xmss)(_sk)?$`)

// chooseKey returns the key file for a host, or "" for the SSH agent. ssh tries several keys in turn, and alsbot takes one.
func (s *SSH) chooseKey(ctx context.Context, to *way, w Wanted, set settings, path func(string) string) string {
	named := set["identityfile"]
	if w.Key != "" {
		named = []string{w.Key}
	}
	isChosen := func(file string) bool { return !defaultKey.MatchString(file) }
	onlyDefaults := len(named) > 1 && !slices.ContainsFunc(named, isChosen)
	hasAgent := s.whyUnusable(ctx, "") == nil
	var existing, usable []string
	for _, file := range named {
		file = path(file)
		if _, err := os.Stat(file); err != nil {
			continue
		}
		existing = append(existing, file)
		if s.whyUnusable(ctx, file) == nil {
			usable = append(usable, file)
		}
	}
	switch {
	case hasAgent && (onlyDefaults || len(usable) == 0):
		to.notes = append(to.notes, "alsbot logs in with your SSH agent, so start it from a shell that has the agent")
		return ""
	case len(usable) > 1:
		to.notes = append(to.notes, "ssh has several keys, and alsbot takes "+usable[0]+
			". If the login fails, set identity_file to "+usable[1])
		return usable[0]
	case len(usable) == 1:
		return usable[0]
	case len(existing) > 0:
		to.notes = append(to.notes, "alsbot can't log in yet: "+s.whyUnusable(ctx, existing[0]).Error())
		return existing[0]
	}
	to.notes = append(to.notes, "no key was found, and alsbot takes no passwords. Set identity_file, or add a key to an SSH agent")
	return ""
}

// whyUnusable says why alsbot can't log in with a key file, or with the agent if file is "".
func (s *SSH) whyUnusable(ctx context.Context, file string) error {
	known, asked := s.usable.Load(file)
	if !asked {
		_, err := executor.LoginWith(ctx, file)
		known, _ = s.usable.LoadOrStore(file, err)
	}
	why, _ := known.(error)
	return why
}

// chooseKnownHosts returns the first of ssh's files that has the host's key, or else the file in which ssh would add it.
func chooseKnownHosts(to *way, set settings, path func(string) string) string {
	var files []string
	for _, file := range strings.Fields(set.one("userknownhostsfile")) {
		if file != os.DevNull {
			files = append(files, path(file))
		}
	}
	if len(files) == 0 {
		to.notes = append(to.notes, "ssh keeps no host key for it, but alsbot always checks host keys")
		files = []string{path("~/.ssh/known_hosts")}
	}
	for _, file := range slices.Concat(files, strings.Fields(set.one("globalknownhostsfile"))) {
		if len(executor.KnownKeys(executor.Target{Addr: to.address, KnownHosts: file})) > 0 {
			return file
		}
	}
	return files[0]
}
