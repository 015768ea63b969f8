// Package hostform reads hosts as people write them: web1, deploy@db1:2222, 10.0.0.5, [2001:db8::1]:22 or web[01:20]. The config
// and `alsbot init` accept the same forms. Each error is a clause that follows the text in a message.
package hostform

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

// MaxHosts is how many hosts a config may have, in all its clusters.
const MaxHosts = 20_000

// ErrTooMany is the error for the text with which a list of hosts passes MaxHosts.
var ErrTooMany = fmt.Errorf("makes more than %d hosts, which is the limit of one alsbot: "+
	"write smaller ranges, or divide the hosts between several installations", MaxHosts)

// Host is one host, with the user and the port if its text named them.
type Host struct {
	User string // User is "" if the text has none.
	Host string // Host is a name or an IP address, without brackets.
	Port string // Port is "" if the text has none.
}

// Address returns host:port. The default port is that of SSH.
func (h Host) Address() string { return net.JoinHostPort(h.Host, cmp.Or(h.Port, "22")) }

// Name returns what alsbot calls a host that has no name of its own. A name begins with a letter, so 10.0.0.5 is ip-10-0-0-5.
func (h Host) Name() string {
	name := strings.ToLower(h.Host)
	if isIPAddress(name) {
		return "ip-" + strings.NewReplacer(".", "-", ":", "-", "%", "-").Replace(name)
	}

	beginsWithDigit := name != "" && name[0] >= '0' && name[0] <= '9'
	if beginsWithDigit {
		return "host-" + name
	}
	return name
}

var (
	hostForm = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9._-]{0,251}[A-Za-z0-9])?$`)
	// userForm matches a login name. It refuses what resembles an option, a template or shell syntax, and invisible characters.
	userForm = regexp.MustCompile(`^[^-\pC\pZ"\x60;&<>|(){}]( ?[^\pC\pZ"\x60;&<>|(){}])*$`)
	// numbersOnly matches what can't be a name, because a resolver would take it for an address.
	numbersOnly = regexp.MustCompile(`^[0-9.]+$`)
	leadingZero = regexp.MustCompile(`(^|\.)0+([0-9])`)
	// rangeForm matches [01:20], [01-20], [a:c] and [1:9:2]. Its groups are the first value, the last value and the step.
	rangeForm = regexp.MustCompile(`\[([0-9]{1,9}|[a-z])[:-]([0-9]{1,9}|[a-z])(?::([0-9]{1,4}))?\]`)
)

// IsUser reports whether a text is a login name, such as deploy, ann@corp.test or CORP\ann.
func IsUser(text string) bool { return len(text) <= maxUser && userForm.MatchString(text) }

// maxUser is the length of the longest login name on Linux.
const maxUser = 255

// IsUserBeforeHost reports whether a login name can be written as user@host. There, a space or a comma would more likely divide two
// hosts, and a colon would begin a password.
func IsUserBeforeHost(text string) bool { return IsUser(text) && !strings.ContainsAny(text, " ,:") }

// CutUser divides user@host at its last @, as ssh does.
func CutUser(text string) (user, host string, hasUser bool) {
	at := strings.LastIndexByte(text, '@')
	return text[:max(at, 0)], text[at+1:], at >= 0
}

// Parse reads one host, or a range of hosts.
func Parse(text string) ([]Host, error) {
	texts, err := Expand(strings.TrimSpace(text))
	if err != nil {
		return nil, err
	}

	hosts := make([]Host, len(texts))
	for i, hostText := range texts {
		if hosts[i], err = ParseOne(hostText); err != nil {
			return nil, err
		}
	}

	return hosts, nil
}

// ParseAll reads several hosts or ranges. Its error begins with the text that has the mistake.
func ParseAll(texts []string) (all []Host, err error) {
	for _, text := range texts {
		if len(all)+Count(text) > MaxHosts {
			return nil, fmt.Errorf("%q %w", text, ErrTooMany)
		}

		hosts, err := Parse(text)
		if err != nil {
			return nil, fmt.Errorf("%q %w", text, err)
		}
		all = append(all, hosts...)
	}

	return all, nil
}

// ParseOne reads a text that contains no range: a host, with an optional user and an optional port.
func ParseOne(text string) (h Host, err error) {
	if user, rest, hasUser := CutUser(text); hasUser {
		if !IsUserBeforeHost(user) {
			return h, errors.New("has no login name before its @: write it like deploy@web1")
		}
		h.User = user
		text = rest
	}

	if h.Host, h.Port, err = splitPort(text); err != nil {
		return h, err
	}
	if h.Port != "" && !isPort(h.Port) {
		return h, errors.New("has no port from 1 to 65535 after its colon: write it like web1:22, or leave the port out")
	}
	return h, checkHost(h.Host)
}

// isPort reports whether text is a number from 1 to 65535.
func isPort(text string) bool {
	port, err := strconv.ParseUint(text, 10, 16)
	return err == nil && port != 0
}

// isIPAddress reports whether text is an IPv4 or IPv6 address.
func isIPAddress(text string) bool {
	_, err := netip.ParseAddr(text)
	return err == nil
}

// splitPort divides a text into a host and its port. port is "" if the text names none. It returns an error for an IPv6 address without
// brackets whose last group may be a port.
func splitPort(text string) (host, port string, err error) {
	if inner, bracketed := strings.CutPrefix(text, "["); bracketed && strings.HasSuffix(inner, "]") {
		return strings.TrimSuffix(inner, "]"), "", nil
	}
	if host, port, err := net.SplitHostPort(text); err == nil && port != "" {
		return host, port, nil
	}
	if strings.Count(text, ":") < 2 {
		return text, "", nil
	}

	lastColon := strings.LastIndexByte(text, ':')
	front, lastGroup := text[:lastColon], text[lastColon+1:]
	_, err = strconv.ParseUint(lastGroup, 10, 16)
	mayEndInPort := err == nil && isIPAddress(front)
	if !mayEndInPort {
		return text, "", nil
	}

	withPort := `"[` + front + "]:" + lastGroup + `"`
	if isIPAddress(text) {
		return "", "", fmt.Errorf(`has two readings: write "[%s]" if it is one address, or %s if it ends in a port`, text, withPort)
	}
	return "", "", fmt.Errorf("needs brackets around the address: write %s", withPort)
}

// checkHost returns an error unless host is an IP address or a host name. It refuses an IPv4 address with leading zeros as ambiguous.
func checkHost(host string) error {
	if isIPAddress(host) {
		return nil
	}

	isNumeric := numbersOnly.MatchString(host)
	withoutZeros := leadingZero.ReplaceAllString(host, "$1$2")
	switch {
	case isNumeric && isIPAddress(withoutZeros):
		return fmt.Errorf("has two readings, because some programs take a number with a leading zero for octal: write %s if it is decimal",
			withoutZeros)
	case isNumeric, !hostForm.MatchString(host):
		return errors.New("isn't a host: write it like web1, deploy@web1:22, 10.0.0.5 or web[01:20], one in each entry")
	}

	return nil
}

// Count returns how many hosts a text stands for, without listing them. Any number above MaxHosts is returned as MaxHosts+1.
// A range with a mistake counts as one host.
func Count(text string) int {
	count := 1
	for _, groups := range rangeForm.FindAllStringSubmatch(text, -1) {
		from, _ := positionOf(groups[1])
		to, _ := positionOf(groups[2])
		step, _ := strconv.Atoi(cmp.Or(groups[3], "1")) // The pattern has matched a few digits.
		if step > 0 && from < to {
			values := min((to-from)/step+1, MaxHosts+1)
			count = min(count*values, MaxHosts+1)
		}
	}
	return count
}

// Expand returns the hosts that a text with ranges stands for, in their order: "web[01:03]" gives web01, web02 and web03. A text without
// a range stands for itself.
func Expand(text string) ([]string, error) {
	if Count(text) > MaxHosts {
		return nil, ErrTooMany
	}
	return expand(text)
}

func expand(text string) ([]string, error) {
	position := rangeForm.FindStringIndex(text)
	if position == nil {
		return []string{text}, nil
	}
	before, after := text[:position[0]], text[position[1]:]

	groups := rangeForm.FindStringSubmatch(text)
	first, last := groups[1], groups[2]
	step := cmp.Or(groups[3], "1")
	values, err := valuesOf(first, last, step)
	if err != nil {
		return nil, err
	}

	endings, err := expand(after) // The rest may contain further ranges.
	if err != nil {
		return nil, err
	}

	var texts []string
	for _, value := range values {
		for _, ending := range endings {
			texts = append(texts, before+value+ending)
		}
	}

	return texts, nil
}

// valuesOf returns the values of a range in a host name, such as 01, 02 and 03 for web[01:03]. They go from first to last, both included,
// in steps of stepText. The ends are both numbers or both letters. If the first number has a leading zero, all are padded to its width.
func valuesOf(first, last, stepText string) (values []string, err error) {
	from, firstIsLetter := positionOf(first)
	to, lastIsLetter := positionOf(last)
	step, _ := strconv.Atoi(stepText) // The pattern has matched a few digits.
	hasLeadingZero := func(number string) bool { return len(number) > 1 && number[0] == '0' }
	isPadded := hasLeadingZero(first) || hasLeadingZero(last)

	switch {
	case firstIsLetter != lastIsLetter, step == 0:
		return nil, errors.New("has no range that alsbot knows: write it like web[01:20], web[a:c] or web[1:9:2]")
	case from > to:
		return nil, fmt.Errorf("has a range that runs backwards: write [%s:%s]", last, first)
	case isPadded && len(first) != len(last):
		width := max(len(first), len(last))
		return nil, fmt.Errorf("has two readings: write [%d:%d] for numbers without leading zeros, or [%0*d:%0*d] for numbers with them",
			from, to, width, from, width, to)
	}

	for n := from; n <= to; n += step {
		if firstIsLetter {
			values = append(values, string(rune(n)))
		} else {
			values = append(values, fmt.Sprintf("%0*d", len(first), n))
		}
	}

	return values, nil
}

// positionOf returns the value of one end of a range: its number, or the character code of its letter.
func positionOf(end string) (position int, isLetter bool) {
	if number, err := strconv.Atoi(end); err == nil {
		return number, false
	}
	return int(end[0]), true
}
