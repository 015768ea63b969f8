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
	"reflect"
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

// This file turns flags into options, as far as that needs neither root nor a question.

// none is the answer that chooses nothing.
const none = "none"

// isNone reports whether an answer is one of the words for "none".
func isNone(answer string) bool {
	return slices.Contains([]string{none, "no", "n", "never", "nothing"}, strings.ToLower(answer))
}

// flagError returns err as an InputError that names a flag. It returns nil and a cancellation unchanged.
func flagError(name string, err error) error {
	if err == nil || errors.Is(err, context.Canceled) {
		return err
	}
	return InputError{fmt.Errorf("--%s: %w", name, err)}
}

// applyFlags checks the flags, and fills the options from those flags that need nothing from the service or its config.
func (s *Setup) applyFlags(ctx context.Context) (err error) {
	if err := s.checkFlags(); err != nil {
		return err
	}

	s.options = change.Options{Cluster: s.Cluster, Zone: s.Zone, NoSlack: s.NoSlack, NewKey: s.NewKey, IsUnattended: s.TakesDefaults,
		Ignore: parseNames(s.Ignore), Paths: parseNames(s.Paths)}
	s.options.IsBare = len(s.Wanted) == 0 && reflect.ValueOf(s.Flags).IsZero()
	if s.options.Staging, err = parseHosts(s.Staging); err != nil {
		return flagError("staging", err)
	}

	leaving, err := parseHosts(s.Remove)
	if err != nil {
		return flagError("remove", err)
	}

	s.options.Remove = leaving.Adds

	if s.Patch != "" {
		cron, err := parseCron(s.Patch)
		if err != nil {
			return flagError("patch", err)
		}
		s.options.Patch = &cron
	}

	return flagError("ping", s.applyPingFlag(ctx))
}

// applyAllFlag puts --all into the options. It runs late, because --all needs a time to patch, which may come from a question.
func (s *Setup) applyAllFlag(ctx context.Context) error {
	if s.All == nil {
		return nil
	}
	return s.tryOptions(ctx, func(o *change.Options) { o.All = s.All })
}

// checkFlags refuses flags that are malformed or contradict each other, and an unsafe URL for Slack's API.
func (s *Setup) checkFlags() error {
	if _, err := time.LoadLocation(s.Zone); err != nil || s.Zone == "Local" {
		return flagError("zone", fmt.Errorf("%q is no time zone. Write one such as Europe/Berlin", s.Zone))
	}
	if isRemotePlainHTTP(os.Getenv("ALSBOT_SLACK__API_URL")) {
		return InputError{errors.New("ALSBOT_SLACK__API_URL would send the tokens unencrypted. Use https, or a loopback address")}
	}
	if _, err := parseCron(cmp.Or(s.UpdateStacks, none)); err != nil {
		return flagError(updateStacksFlag, err)
	}
	if s.Slack && s.NoSlack {
		return flagError("slack", errors.New("it contradicts --no-slack. Leave one of them out"))
	}
	if err := s.checkEncryptionFlags(); err != nil {
		return err
	}
	if s.NewKey && len(s.Remove) > 0 {
		return flagError("new-key", errors.New("a host that leaves needs the old key once more. Use --remove first, in a call of its own"))
	}

	// The person sees the mistakes of both kinds at once.
	mailErr := checkMail(change.Mail{To: s.Mail, Server: s.SMTP, From: s.MailFrom})
	copiesErr := checkLocation(cmp.Or(s.Copies, localCopies))
	return errors.Join(flagError("mail, --smtp or --mail-from", mailErr), flagError("copies", copiesErr))
}

// isRemotePlainHTTP reports whether a URL uses http for anything but a loopback address.
func isRemotePlainHTTP(address string) bool {
	u, err := url.Parse(address)
	if err != nil {
		return false
	}
	return u.Scheme == "http" && !net.ParseIP(u.Hostname()).IsLoopback()
}

// dataOnHost matches data as setup lists it, such as "/var/www/shop on web1". Its groups are the data and the host.
var dataOnHost = regexp.MustCompile(`^(.+?)(?: \([^()]*\))? on (\S+)$`)

// splitAnswer divides an answer into its entries. Commas separate them. Without a comma, blanks do, unless the whole answer is one entry
// with blanks, such as "/var/www/shop on web1".
func splitAnswer(answer string) []string {
	isOneEntry := dataOnHost.MatchString(answer) || source.IsStackPattern(answer)
	if isOneEntry || strings.Contains(answer, ",") {
		return strings.Split(answer, ",")
	}
	return strings.Fields(answer)
}

// parseNames reads the entries of a list, such as that of --ignore. "DATA on HOST" becomes "HOST:DATA". The entry "none" clears the
// config's list, and drops the entries before it.
func parseNames(entries []string) (names change.Names) {
	for _, entry := range entries {
		switch entry = strings.TrimSpace(entry); {
		case isNone(entry):
			names = change.Names{Clears: true}
		case entry != "":
			names.Adds = append(names.Adds, dataOnHost.ReplaceAllString(entry, "$2:$1"))
		}
	}
	return names
}

// parseHosts reads hosts as people give them to ssh, and returns their names in the config.
func parseHosts(entries []string) (change.Names, error) {
	typed := parseNames(strings.Fields(strings.Join(entries, " ")))
	names := change.Names{Clears: typed.Clears}
	hosts, err := hostform.ParseAll(typed.Adds)
	if err != nil {
		return names, err
	}

	for _, h := range hosts {
		names.Adds = append(names.Adds, firstconfig.NameOf(h))
	}
	names.Adds = prose.Unique(names.Adds)
	return names, nil
}

// applyPingFlag puts the monitor's URL from --ping into the options. With `--ping -`, it reads the URL from the terminal.
// It allows a monitor in a private network, because the person has named the monitor.
func (s *Setup) applyPingFlag(ctx context.Context) (err error) {
	answer := s.Ping
	if answer == "" {
		return nil
	}
	if answer == "-" && s.HasTerminal() {
		if answer, err = s.Secret(ctx, "URL of the monitor"); err != nil {
			return err
		}
	}

	if isNone(answer) {
		s.options.Ping = &change.Ping{}
		return nil
	}
	if !strings.Contains(answer, "://") {
		answer = "https://" + answer
	}

	u, err := url.Parse(answer)
	isHTTPS := err == nil && u.Scheme == "https" && len(u.Host) >= 2 // Without a terminal, "-" arrives here, and is no host.
	if !isHTTPS || strings.ContainsFunc(answer, unicode.IsSpace) {
		return errors.New("write the URL of your monitor's check, such as https://hc-ping.com/UUID, or none. It has to use https")
	}

	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()

	addresses, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", u.Hostname()) // A proxy may know a name that this machine doesn't.
	isPrivate := slices.ContainsFunc(addresses, func(ip netip.Addr) bool { return !config.IsPublic(ip) })
	s.options.Ping = &change.Ping{URL: answer, IsPrivate: isPrivate}
	return nil
}
