package firstconfig

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/google/shlex"

	"alsbot/internal/text/hostform"
)

// This file divides command lines of ssh into options. What an option means is left to `ssh -G`.

// option is one flag of ssh, with its value if it takes one.
type option struct {
	flag  byte
	value string
}

const (
	flagsWithValue = "BDEFIJLOPQRSWbceilmopw"
	// routeFlags decide how a host is reached. The others are about terminals, logs and forwarded ports, and `ssh -G` doesn't get them.
	routeFlags = "46BFIJKPbcilmop"
)

// setting returns the option -o NAME="VALUE".
func setting(name, value string) option {
	return option{'o', name + `="` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(value) + `"`}
}

var settingName = regexp.MustCompile(`^[A-Za-z0-9]+`)

// name returns the option without its value, which may be a secret.
func (o option) name() string {
	if name := settingName.FindString(o.value); o.flag == 'o' && name != "" {
		return name
	}
	return "-" + string(o.flag)
}

// locates reports whether the option may decide which machine ssh connects to.
func (o option) locates() bool {
	return strings.IndexByte("FJp", o.flag) >= 0 ||
		slices.Contains([]string{"-o", "hostname", "port", "proxycommand", "proxyjump"}, strings.ToLower(o.name()))
}

// words returns the option as arguments for `ssh -G`.
func (o option) words() []string {
	switch {
	case strings.IndexByte(routeFlags, o.flag) < 0:
		return nil
	case strings.IndexByte(flagsWithValue, o.flag) < 0:
		return []string{"-" + string(o.flag)}
	}
	return []string{"-" + string(o.flag), o.value}
}

// cutOptions reads options up to the first word that is none. Like ssh, it takes -qW x as well as -q -Wx.
func cutOptions(words []string) (options []option, rest []string) {
	for len(words) > 0 && strings.HasPrefix(words[0], "-") {
		flags := words[0][1:]
		words = words[1:]
		for i := range len(flags) {
			if strings.IndexByte(flagsWithValue, flags[i]) < 0 {
				options = append(options, option{flag: flags[i]})
				continue
			}

			value := flags[i+1:]
			if value == "" && len(words) > 0 {
				value = words[0]
				words = words[1:]
			}

			options = append(options, option{flags[i], value})
			break
		}
	}

	return options, words
}

var (
	// shellVariable matches the two variables that are filled into a ProxyCommand. Any other one may be a secret.
	shellVariable = regexp.MustCompile(`\$(\{(HOME|USER)\}|(HOME|USER)\b)`)
	// netcat matches the command that forwarded connections before ssh had -W. Its groups are the host and the port.
	netcat    = regexp.MustCompile(`^(?:exec )?(?:\S*/)?(?:nc|ncat|netcat)(?: -[qw] ?[0-9]+\w*)* (\S+) (\S+)$`)
	discarded = regexp.MustCompile(`\s2> ?/dev/null`)
)

// forwarder is a ProxyCommand that only connects through a bastion.
type forwarder struct {
	bastion    Wanted
	usesNetcat bool
}

// forwarderTo reads a ProxyCommand whose tokens are filled in. It reports false unless the command only forwards to that host and port.
func forwarderTo(host, port, command string) (f forwarder, forwards bool) {
	command = shellVariable.ReplaceAllStringFunc(discarded.ReplaceAllString(command, ""), os.ExpandEnv)
	words, err := shlex.Split(strings.TrimPrefix(command, "exec "))
	if err != nil || len(words) == 0 || filepath.Base(words[0]) != "ssh" || strings.ContainsAny(command, "$`;|&<>") {
		return f, false
	}

	before, words := cutOptions(words[1:])
	if len(words) == 0 {
		return f, false
	}
	if f.bastion.Host, err = hostform.ParseOne(strings.TrimPrefix(words[0], "ssh://")); err != nil {
		return f, false
	}

	after, remote := cutOptions(words[1:])
	for _, options := range [][]option{before, after} {
		for i, o := range options {
			if rest, inHome := strings.CutPrefix(o.value, "~/"); inHome && o.flag == 'F' { // ssh leaves this ~ to the shell.
				options[i].value = filepath.Join(os.Getenv("HOME"), rest)
			}
		}
	}

	f.bastion.before = before
	f.bastion.after = after
	if m := netcat.FindStringSubmatch(strings.Join(remote, " ")); m != nil {
		f.usesNetcat = true
		return f, m[1] == host && m[2] == port
	}

	return f, slices.ContainsFunc(slices.Concat(before, after), func(o option) bool {
		return o.flag == 'W' && (o.value == host+":"+port || o.value == "["+host+"]:"+port)
	})
}
