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

// SSH asks the ssh of this machine.
type SSH struct {
	// ConfigFile takes the place of ~/.ssh/config, as with ssh -F. It may be "".
	ConfigFile string
	// IsForOneLogin is true if the person's keys and known hosts go into no lasting config, so that they need no notes.
	IsForOneLogin bool

	defaults    settings // defaults are the settings without any config file.
	notesOfKeys sync.Map
}

// settings has the values of each key that `ssh -G` has printed.
type settings map[string][]string

func (s settings) one(key string) string {
	if len(s[key]) == 0 || s[key][0] == "none" {
		return ""
	}
	return s[key][0]
}

// askLimit ends a program whose config runs a command that hangs.
const askLimit = 30 * time.Second

func (s *SSH) askDefaults(ctx context.Context) (err error) {
	s.defaults, err = s.ask(ctx, "localhost", []option{{'F', os.DevNull}})
	return err
}

// settingsOf returns the settings for a host. It leaves out the options that ssh refuses, and returns those too. ssh's complaint about
// an option isn't passed on, because it may quote a secret.
func (s *SSH) settingsOf(ctx context.Context, w Wanted) (set settings, refused []option, err error) {
	if set, err = s.ask(ctx, w.Host.Host, w.options()); err == nil || len(w.before)+len(w.after) == 0 {
		return set, nil, err
	}
	if set, err = s.ask(ctx, w.Host.Host, nil); err != nil {
		return nil, nil, err
	}

	var accepted []option
	for _, o := range w.options() {
		if with, err := s.ask(ctx, w.Host.Host, append(accepted, o)); err == nil {
			set = with
			accepted = append(accepted, o)
		} else {
			refused = append(refused, o)
		}
	}

	return set, refused, ctx.Err()
}

func (s *SSH) ask(ctx context.Context, host string, options []option) (settings, error) {
	args := []string{"-G"}
	if s.ConfigFile != "" {
		args = append(args, "-F", s.ConfigFile)
	}

	for _, o := range options {
		args = append(args, o.words()...)
	}

	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()

	cmd := exec.CommandContext(ctx, "ssh", append(args, "--", host)...)
	var complaint bytes.Buffer
	cmd.Stderr = &complaint
	output, err := cmd.Output()
	if errors.Is(err, exec.ErrNotFound) {
		return nil, errors.New("ssh isn't installed, and alsbot asks it how to reach your hosts: install openssh-client")
	}

	if err != nil {
		why := cmp.Or(printed.Printable(strings.Join(printed.Lines(complaint.Bytes()), " "), 300), err.Error())
		return nil, fmt.Errorf("`ssh -G %s` has failed: %s", host, why)
	}

	found := settings{}
	for line := range strings.Lines(string(output)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		found[key] = append(found[key], value)
	}

	found["host"] = []string{host} // Older versions of ssh don't print it.
	return found, nil
}

// withTokens fills in ssh's tokens, such as %h.
func (s settings) withTokens(text string) string {
	var home, own string
	if me, err := user.Current(); err == nil { // ssh takes the home directory from the user's account, and not from $HOME.
		home, own = me.HomeDir, me.Username
	}
	local, _ := os.Hostname() // Without a name, a path with %l isn't found, and gets a note.
	short, _, _ := strings.Cut(local, ".")
	return strings.NewReplacer("%%", "%", "%d", home, "%u", own, "%i", strconv.Itoa(os.Getuid()), "%l", local, "%L", short,
		"%h", s.one("hostname"), "%n", s.one("host"), "%k", cmp.Or(s.one("hostkeyalias"), s.one("host")), "%p", s.one("port"),
		"%r", s.one("user")).Replace(text)
}

var environmentVariable = regexp.MustCompile(`\$\{\w+\}`)

// path fills ~, ssh's tokens and ${NAME} into a path, and makes it absolute.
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
