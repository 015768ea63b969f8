package firstrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/firstrun/dialog"
	"alsbot/internal/machine/coverage"
	"alsbot/internal/machine/source"
	"alsbot/internal/setup/firstconfig"
	"alsbot/internal/text/hostform"
	"alsbot/internal/text/prose"
	"alsbot/internal/timetable"
)

// This file asks about the hosts: which are staging, what to back up, and when to patch.

// none is the answer that chooses nothing.
const none = "none"

func isNone(answer string) bool {
	return slices.Contains([]string{none, "no", "n", "never", "nothing"}, strings.ToLower(answer))
}

// checkFlags finds the mistakes that need no look at a host.
func (s *Setup) checkFlags(context.Context) error {
	_, badPatch := cronOf(cmp.Or(s.Patch, none))
	_, badMail := mailURL(cmp.Or(s.Mail, none), cmp.Or(s.SMTP, localMail))
	err := errors.Join(ofFlag("patch", badPatch), ofFlag("mail or --smtp", badMail),
		ofFlag("copies", checkLocation(cmp.Or(s.Copies, localCopies))))
	if _, badZone := time.LoadLocation(s.Zone); badZone != nil || s.Zone == "Local" {
		return ofFlag("zone", fmt.Errorf("%q is no time zone. Write one such as Europe/Berlin", s.Zone))
	}
	if api, _ := url.Parse(os.Getenv("ALSBOT_SLACK__API_URL")); api != nil && api.Scheme == "http" &&
		!net.ParseIP(api.Hostname()).IsLoopback() {
		return InputError{errors.New("ALSBOT_SLACK__API_URL would send the tokens unencrypted. Use https, or a loopback address")}
	}
	if s.Slack && s.NoSlack {
		return ofFlag("slack", errors.New("it contradicts --no-slack. Leave one of them out"))
	}
	return err
}

func ofFlag(name string, err error) error {
	if err == nil || errors.Is(err, context.Canceled) {
		return err
	}
	return InputError{fmt.Errorf("--%s: %w", name, err)}
}

// answer takes the value of a flag, or else asks. A later call asks nothing again.
func (s *Setup) answer(ctx context.Context, flag, value string, q dialog.Question, take func(string) error) error {
	switch {
	case value != "":
		return ofFlag(flag, take(value))
	case s.state.Answers != nil:
		return nil
	}
	return ofFlag(flag, s.Ask(ctx, q, take))
}

func (s *Setup) ask(ctx context.Context) error {
	if s.state.IsEdited {
		return nil
	}
	if s.state.Answers != nil {
		s.Show("Your earlier answers stay. To change one, use its flag from `alsbot setup --help`.")
	}
	s.answers.Zone = cmp.Or(s.Zone, s.answers.Zone, ownZone())
	for _, question := range []func(context.Context) error{s.askStaging, s.takePaths, s.askIgnore, s.askCopies, s.askPatch,
		s.askSlack, s.askMail} {
		if err := question(ctx); err != nil {
			return err
		}
	}
	s.ignoreCopies()
	return s.checkConfig()
}

// ownZone returns the time zone of this machine.
func ownZone() string {
	link, _ := os.Readlink("/etc/localtime") // Without the link, systemd takes UTC too.
	_, name, _ := strings.Cut(link, "zoneinfo/")
	if _, err := time.LoadLocation(name); err != nil || name == "" || name == "Etc/UTC" {
		return "UTC"
	}
	return name
}

// words divides an answer at commas, or else at blanks.
func words(answer string) (all []string) {
	if isNone(strings.TrimSuffix(answer, ",")) {
		return nil
	}
	if !strings.Contains(answer, ",") {
		return strings.Fields(answer)
	}
	for word := range strings.SplitSeq(answer, ",") {
		if word = strings.TrimSpace(word); word != "" {
			all = append(all, word)
		}
	}
	return all
}

// extended adds to the list of an earlier call. The answer none, which has no words, clears it.
func extended(earlier, added []string) []string {
	if len(added) == 0 {
		return nil
	}
	return prose.Unique(slices.Concat(earlier, added))
}

// takePaths adds the paths of --paths, which has no question.
func (s *Setup) takePaths(context.Context) error {
	for _, entry := range s.Paths {
		host, path := coverage.SplitEntry(entry)
		hasHost := slices.ContainsFunc(s.backedUp(), func(g firstconfig.Group) bool { return host == "" || slices.Contains(g.Names(), host) })
		if !isNone(entry) && (!hasHost || !filepath.IsAbs(path)) {
			return ofFlag("paths", fmt.Errorf("%q is no path on a plain host with backups. Write one such as /home or web1:/opt/shop", entry))
		}
		s.answers.Paths = extended(s.answers.Paths, words(entry+","))
	}
	return nil
}

func (s *Setup) askStaging(ctx context.Context) error {
	plain := firstconfig.Group{Servers: slices.DeleteFunc(slices.Clone(s.answers.Servers),
		func(h firstconfig.Server) bool { return h.IsCore })}
	if len(plain.Servers) < 2 && len(s.Staging) == 0 {
		return nil
	}
	q := dialog.Question{About: "Staging hosts get no backups. If you choose a time to patch, they try the updates every night.",
		Prompt: "Which hosts are staging?", Default: none}
	return s.answer(ctx, "staging", strings.Join(s.Staging, ","), q, func(answer string) error {
		var names []string
		for _, word := range words(answer) {
			hosts, _ := hostform.Parse(word) // A word that is no host matches no server.
			found := plain.NamesOf(hosts)
			if len(found) == 0 {
				return fmt.Errorf("%q isn't one of the plain hosts on the command line: %s", word, prose.ListOrNone(plain.Names()))
			}
			names = prose.Unique(append(names, found...))
		}
		names = extended(s.answers.Staging, names)
		if len(names) > 0 && len(names) >= len(plain.Servers) {
			return errors.New("no host would be left to back up. Name fewer hosts")
		}
		s.answers.Staging = names
		return nil
	})
}

// backedUp returns the clusters of plain hosts that get sources.
func (s *Setup) backedUp() []firstconfig.Group {
	return slices.DeleteFunc(s.answers.Groups(), func(g firstconfig.Group) bool { return g.IsALS() || g.IsStaging })
}

// data names what gets a source with some answers, and what is left out on purpose.
func (s *Setup) data(a firstconfig.Answers) (proposed, leftOut []string) {
	for _, g := range s.backedUp() {
		for _, f := range a.Proposed(g) {
			proposed = append(proposed, f.String())
		}
		leftOut = append(leftOut, a.Left(g).LeftOut...)
	}
	return proposed, leftOut
}

func (s *Setup) askIgnore(ctx context.Context) error {
	proposed, _ := s.data(s.answers)
	if len(proposed) == 0 && len(s.Ignore) == 0 {
		return nil
	}
	given := ""
	for _, entry := range s.Ignore {
		given += entry + "," // The comma keeps a path with a blank whole.
	}
	q := dialog.Question{About: "Each night, alsbot takes a full backup of /etc and of this data:\n- " + strings.Join(proposed, "\n- "),
		Prompt: "Which paths or databases need no backup?", Default: none}
	return s.answer(ctx, "ignore", given, q, func(answer string) error {
		for _, entry := range words(answer) {
			trial := s.answers
			trial.Ignore = []string{entry}
			if _, leftOut := s.data(trial); len(leftOut) == 0 && !slices.Contains(s.answers.Ignore, entry) && !s.isBelowData(entry) {
				return fmt.Errorf("%q isn't among the data that setup has found: %s", entry, prose.ListOrNone(proposed))
			}
		}
		s.answers.Ignore = extended(s.answers.Ignore, words(answer))
		return nil
	})
}

// isBelowData reports whether a path is inside a directory that was found. That directory's source then excludes it.
func (s *Setup) isBelowData(path string) bool {
	return !strings.ContainsAny(path, "*?") && slices.ContainsFunc(s.answers.Servers, func(h firstconfig.Server) bool {
		return slices.ContainsFunc(h.Data.Items, func(i coverage.Item) bool { return i.Path != "" && source.IsWithin(path, i.Path) })
	})
}

func (s *Setup) askPatch(ctx context.Context) error {
	q := dialog.Question{About: "alsbot can install security updates each week. That restarts services, and reboots hosts that need it. " +
		"Name a cron line, or a time such as Thu 03:00, which waits for that night's backup. The time zone is " + s.answers.Zone + ".",
		Prompt: "When should alsbot patch?", Default: "never"}
	return s.answer(ctx, "patch", s.Patch, q, func(answer string) (err error) {
		s.answers.Patch, err = cronOf(answer)
		return err
	})
}

var dayAndTime = regexp.MustCompile(`(?i)^(mon|tue|wed|thu|fri|sat|sun)(?:(?:s|nes|rs|ur)?days?)? +(?:at +)?(.+)$`)

// cronOf returns the cron line for an answer, or "" for no time.
func cronOf(answer string) (string, error) {
	if isNone(answer) {
		return "", nil
	}
	line := strings.Trim(answer, `"'`)
	if parts := dayAndTime.FindStringSubmatch(line); parts != nil {
		for _, layout := range []string{"15:04", "3pm", "3:04pm"} {
			if at, err := time.Parse(layout, strings.ToLower(strings.ReplaceAll(parts[2], " ", ""))); err == nil {
				line = fmt.Sprintf("%d %d * * %s", at.Minute(), at.Hour(), parts[1])
			}
		}
	}
	times, err := timetable.Parse(line, "UTC")
	if err != nil || times.Next(time.Now()).IsZero() {
		return "", fmt.Errorf(`alsbot can't read %q as a time. Write one such as "Thu 03:00" or "0 3 * * Thu", or never`, answer)
	}
	if first := times.Next(time.Now()); times.Next(first).Sub(first) < 24*time.Hour || times.Next(first.Add(-24*time.Hour)).Before(first) {
		return "", fmt.Errorf(`%q comes more than once a day. Give it one minute and one hour, as in "0 3 * * Thu"`, answer)
	}
	return line, nil
}
