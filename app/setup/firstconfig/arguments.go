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
	// routeFlags decide how a host is reached. The other flags are about terminals, logs and forwarded ports,
	// and aren't passed to `ssh -G`.
	routeFlags = "46BFIJKPbcilmop"
)

// settingOption returns the option -o NAME="VALUE".
func settingOption(name, value string) option {
	escaped := strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(value)
	return option{'o', name + `="` + escaped + `"`}
}

var settingName = regexp.MustCompile(`^[A-Za-z0-9]+`)

// name returns the name of the option, such as "-i", or "ProxyJump" for -o ProxyJump=…. It never contains the value, which may be a secret.
func (o option) name() string {
	if name := settingName.FindString(o.value); o.flag == 'o' && name != "" {
		return name
	}
	return "-" + string(o.flag)
}

// choosesMachine reports whether the option may decide which machine ssh connects to. An -o without a readable name counts too.
func (o option) choosesMachine() bool {
	if strings.IndexByte("FJp", o.flag) >= 0 { // These are the config file, the bastion and the port.
		return true
	}
	return slices.Contains([]string{"-o", "hostname", "port", "proxycommand", "proxyjump"}, strings.ToLower(o.name()))
}

// words returns the option as arguments for `ssh -G`, or nil if the option has nothing to do with how the host is reached.
func (o option) words() []string {
	switch {
	case strings.IndexByte(routeFlags, o.flag) < 0:
		return nil
	case strings.IndexByte(flagsWithValue, o.flag) < 0:
		return []string{"-" + string(o.flag)}
	}
	return []string{"-" + string(o.flag), o.value}
}

// cutOptions reads ssh's options from the start of words, and returns the words after them. Like ssh, it takes -qW x as well as -q -Wx.
func cutOptions(words []string) (options []option, rest []string) {
	for len(words) > 0 && strings.HasPrefix(words[0], "-") {
		flags := words[0][1:]
		words = words[1:]
		for i := range len(flags) {
			if strings.IndexByte(flagsWithValue, flags[i]) < 0 {
				options = append(options, option{flag: flags[i]})
				continue
			}

			// The value is the rest of this word, or else the next word.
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
	// shellVariable matches $HOME and $USER, the only variables that are filled into a ProxyCommand. Any other variable may be a secret.
	shellVariable = regexp.MustCompile(`\$(\{(HOME|USER)\}|(HOME|USER)\b)`)
	// netcat matches the command that forwarded connections before ssh had -W. Its groups are the host and the port.
	netcat          = regexp.MustCompile(`^(?:exec )?(?:\S*/)?(?:nc|ncat|netcat)(?: -[qw] ?[0-9]+\w*)* (\S+) (\S+)$`)
	discardedStderr = regexp.MustCompile(`\s2> ?/dev/null`)
)

// forwarder is a ProxyCommand that only connects through a bastion.
type forwarder struct {
	bastion    Wanted
	usesNetcat bool
}

// forwarderTo reads a ProxyCommand whose tokens are filled in. forwards is true if the command is an ssh to a bastion that does nothing but
// forward the connection to the given host and port, with -W or with netcat.
func forwarderTo(host, port, command string) (f forwarder, forwards bool) {
	command = discardedStderr.ReplaceAllString(command, "")
	command = shellVariable.ReplaceAllStringFunc(command, os.ExpandEnv)
	if needsShell := strings.ContainsAny(command, "$`;|&<>"); needsShell {
		return f, false
	}

	words, err := shlex.Split(strings.TrimPrefix(command, "exec "))
	if err != nil || len(words) == 0 || filepath.Base(words[0]) != "ssh" {
		return f, false
	}

	// The command has the form: ssh OPTIONS BASTION OPTIONS REMOTE-COMMAND.
	before, words := cutOptions(words[1:])
	if len(words) == 0 {
		return f, false
	}
	if f.bastion.Host, err = hostform.ParseOne(strings.TrimPrefix(words[0], "ssh://")); err != nil {
		return f, false
	}
	after, remoteCommand := cutOptions(words[1:])

	expandHomeInConfigFiles(before)
	expandHomeInConfigFiles(after)
	f.bastion.before = before
	f.bastion.after = after

	if m := netcat.FindStringSubmatch(strings.Join(remoteCommand, " ")); m != nil {
		f.usesNetcat = true
		return f, m[1] == host && m[2] == port
	}

	for _, o := range slices.Concat(before, after) {
		namesTarget := o.value == host+":"+port || o.value == "["+host+"]:"+port
		if o.flag == 'W' && namesTarget {
			return f, true
		}
	}
	return f, false
}

// expandHomeInConfigFiles replaces a leading ~ in each option -F, in place. ssh leaves this ~ to the shell.
func expandHomeInConfigFiles(options []option) {
	for i, o := range options {
		if rest, inHome := strings.CutPrefix(o.value, "~/"); inHome && o.flag == 'F' {
			options[i].value = filepath.Join(os.Getenv("HOME"), rest)
		}
	}
}
