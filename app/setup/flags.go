package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"alsbot/app/setup/change"
	"alsbot/app/setup/firstconfig"
	"alsbot/internal/config"
	"alsbot/internal/model/source"
	"alsbot/internal/text/hostform"
	"alsbot/internal/text/prose"
)

// This file turns flags into wishes, as far as that needs neither root nor a question.

// none is the answer that chooses nothing.
const none = "none"

func isNone(answer string) bool {
	return slices.Contains([]string{none, "no", "n", "never", "nothing"}, strings.ToLower(answer))
}

func ofFlag(name string, err error) error {
	if err == nil || errors.Is(err, context.Canceled) {
		return err
	}
	return InputError{fmt.Errorf("--%s: %w", name, err)}
}

func (s *Setup) takeFlags(ctx context.Context) (err error) {
	if err := s.checkFlags(); err != nil {
		return err
	}

	s.options = change.Options{Cluster: s.Cluster, Zone: s.Zone, NoSlack: s.NoSlack, NewKey: s.NewKey, IsUnattended: s.TakesDefaults,
		Ignore: namesOf(s.Ignore), Paths: namesOf(s.Paths)}
	if s.options.Staging, err = hostsOf(s.Staging); err != nil {
		return ofFlag("staging", err)
	}

	leaving, err := hostsOf(s.Remove)
	if err != nil {
		return ofFlag("remove", err)
	}

	s.options.Remove = leaving.Adds
	if s.Patch != "" {
		cron, err := cronOf(s.Patch)
		if err != nil {
			return ofFlag("patch", err)
		}
		s.options.Patch = &cron
	}

	return ofFlag("ping", s.takePing(ctx))
}

// takeAll takes --all, which needs a time to patch. On the first call, a question may supply that.
func (s *Setup) takeAll(ctx context.Context) error {
	if s.All == nil {
		return nil
	}
	return s.try(ctx, func(w *change.Options) { w.All = s.All })
}

func (s *Setup) checkFlags() error {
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
	if err := s.checkEncryptionFlags(); err != nil {
		return err
	}
	if s.NewKey && len(s.Remove) > 0 {
		return ofFlag("new-key", errors.New("a host that leaves needs the old key once more. Use --remove first, in a call of its own"))
	}

	return errors.Join(ofFlag("mail, --smtp or --mail-from", checkMail(change.Mail{To: s.Mail, Server: s.SMTP, From: s.MailFrom})),
		ofFlag("copies", checkLocation(cmp.Or(s.Copies, localCopies))))
}

// onHost matches data as setup lists it, such as "/var/www/shop on web1". Its groups are the data and the host.
var onHost = regexp.MustCompile(`^(.+?)(?: \([^()]*\))? on (\S+)$`)

// words divides an answer at commas, or else at blanks.
func words(answer string) []string {
	if !strings.Contains(answer, ",") && !onHost.MatchString(answer) && !source.IsStackPattern(answer) {
		return strings.Fields(answer)
	}
	return strings.Split(answer, ",")
}

// namesOf reads the entries of a list. none clears what the config has.
func namesOf(entries []string) (names change.Names) {
	for _, entry := range entries {
		switch entry = strings.TrimSpace(entry); {
		case isNone(entry):
			names = change.Names{Clears: true}
		case entry != "":
			names.Adds = append(names.Adds, onHost.ReplaceAllString(entry, "$2:$1"))
		}
	}
	return names
}

// hostsOf reads hosts as people give them to ssh, and returns their names in the config.
func hostsOf(entries []string) (change.Names, error) {
	typed := namesOf(strings.Fields(strings.Join(entries, " ")))
	names := change.Names{Clears: typed.Clears}
	for _, word := range typed.Adds {
		hosts, err := hostform.Parse(word)
		if err != nil {
			return names, fmt.Errorf("%q %w", word, err)
		}
		for _, h := range hosts {
			names.Adds = prose.Unique(append(names.Adds, firstconfig.NameOf(h)))
		}
	}

	return names, nil
}

// takePing allows a monitor in a private network, because the person has named it.
func (s *Setup) takePing(ctx context.Context) (err error) {
	answer := s.Ping
	if answer == "-" && s.HasTerminal() {
		answer, err = s.Secret(ctx, "URL of the monitor")
	}

	switch {
	case s.Ping == "" || err != nil:
		return err
	case isNone(answer):
		s.options.Ping = &change.Ping{}
		return nil
	case !strings.Contains(answer, "://"):
		answer = "https://" + answer
	}

	u, err := url.Parse(answer)
	if err != nil || u.Scheme != "https" || len(u.Host) < 2 || strings.ContainsFunc(answer, unicode.IsSpace) {
		return errors.New("write the URL of your monitor's check, such as https://hc-ping.com/UUID, or none. It has to use https")
	}

	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()

	addresses, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", u.Hostname()) // A proxy may know a name that this machine doesn't.
	isPrivate := slices.ContainsFunc(addresses, func(ip netip.Addr) bool { return !config.IsPublic(ip) })
	s.options.Ping = &change.Ping{URL: answer, IsPrivate: isPrivate}
	return nil
}
