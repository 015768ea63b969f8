package firstconfig

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"alsbot/internal/text/printed"
)

// This file asks `ssh -G`, which prints the settings for a host after all of ssh's config files, and connects to nothing.

// SSH asks the ssh program of this machine for its settings.
type SSH struct {
	// ConfigFile takes the place of ~/.ssh/config, as with ssh -F. It may be "".
	ConfigFile string
	// IsForOneLogin is true if the person's keys and known_hosts are only used now, and go into no lasting config. They need no notes then.
	IsForOneLogin bool

	defaults    settings // defaults are the settings without any config file.
	notesOfKeys sync.Map // notesOfKeys caches keyNotes: it maps an executor.Target to a func() []string.
}

// settings contains the values of each key that `ssh -G` printed.
type settings map[string][]string

// first returns the first value of a key. It returns "" if the key has no value, or the value "none".
func (s settings) first(key string) string {
	if len(s[key]) == 0 || s[key][0] == "none" {
		return ""
	}
	return s[key][0]
}

// askTimeout limits each run of ssh or ansible-config, whose config may run a command that hangs.
const askTimeout = 30 * time.Second

// queryDefaults reads the settings that ssh has without any config file into s.defaults.
func (s *SSH) queryDefaults(ctx context.Context) (err error) {
	s.defaults, err = s.querySettings(ctx, "localhost", []option{{'F', os.DevNull}})
	return err
}

// settingsOf returns ssh's settings for a host. It leaves out the options that ssh refuses, and returns those too. ssh's error message
// about an option isn't passed on, because it may quote a secret.
func (s *SSH) settingsOf(ctx context.Context, w Wanted) (set settings, refused []option, err error) {
	set, err = s.querySettings(ctx, w.Host.Host, w.options())
	hasExtraOptions := len(w.before) > 0 || len(w.after) > 0
	if err == nil || !hasExtraOptions {
		return set, nil, err
	}

	// To find the options that ssh refuses, begin without any, and add one at a time.
	if set, err = s.querySettings(ctx, w.Host.Host, nil); err != nil {
		return nil, nil, err
	}

	var accepted []option
	for _, o := range w.options() {
		withOption, err := s.querySettings(ctx, w.Host.Host, append(accepted, o))
		if err != nil {
			refused = append(refused, o)
			continue
		}
		set = withOption
		accepted = append(accepted, o)
	}

	return set, refused, ctx.Err()
}

// querySettings runs `ssh -G` for a host with some options, and returns the settings that ssh prints.
func (s *SSH) querySettings(ctx context.Context, host string, options []option) (settings, error) {
	args := []string{"-G"}
	if s.ConfigFile != "" {
		args = append(args, "-F", s.ConfigFile)
	}

	for _, o := range options {
		args = append(args, o.words()...)
	}

	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()

	cmd := exec.CommandContext(ctx, "ssh", append(args, "--", host)...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	output, err := cmd.Output()
	if errors.Is(err, exec.ErrNotFound) {
		return nil, errors.New("ssh isn't installed, and alsbot asks it how to reach your hosts: install openssh-client")
	}

	if err != nil {
		message := strings.Join(printed.Lines(stderr.Bytes()), " ")
		why := cmp.Or(printed.Printable(message, 300), err.Error())
		return nil, fmt.Errorf("`ssh -G %s` has failed: %s", host, why)
	}

	set := settings{}
	for line := range strings.Lines(string(output)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		set[key] = append(set[key], value)
	}

	set["host"] = []string{host} // Older versions of ssh don't print it.
	return set, nil
}

// withTokens fills in ssh's tokens, such as %h.
func (s settings) withTokens(text string) string {
	var home, localUser string
	if me, err := user.Current(); err == nil { // ssh takes the home directory from the user's account, and not from $HOME.
		home, localUser = me.HomeDir, me.Username
	}
	localHost, _ := os.Hostname() // Without a name, a path with %l isn't found, and gets a note.
	shortLocalHost, _, _ := strings.Cut(localHost, ".")

	return strings.NewReplacer(
		"%%", "%",
		"%d", home,
		"%u", localUser,
		"%i", strconv.Itoa(os.Getuid()),
		"%l", localHost,
		"%L", shortLocalHost,
		"%h", s.first("hostname"),
		"%n", s.first("host"),
		"%k", cmp.Or(s.first("hostkeyalias"), s.first("host")),
		"%p", s.first("port"),
		"%r", s.first("user"),
	).Replace(text)
}

var environmentVariable = regexp.MustCompile(`\$\{\w+\}`)

// path expands ~, ~USER, ssh's tokens and ${NAME} in a path, and makes the path absolute.
func (s settings) path(path string) string {
	if first, rest, _ := strings.Cut(path, "/"); first == "~" {
		path = "%d/" + rest
	} else if name, isHome := strings.CutPrefix(first, "~"); isHome {
		if owner, err := user.Lookup(name); err == nil {
			path = filepath.Join(owner.HomeDir, rest)
		}
	}

	path = environmentVariable.ReplaceAllStringFunc(s.withTokens(path), os.ExpandEnv)
	absolute, _ := filepath.Abs(path) // Without a working directory, the path is "" and isn't found.
	return absolute
}
