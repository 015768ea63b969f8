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

// MaxRange is how many hosts one text may stand for.
const MaxRange = 10_000

// Host is one host, with as much as its text has said.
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
	if _, err := netip.ParseAddr(name); err == nil {
		return "ip-" + strings.NewReplacer(".", "-", ":", "-", "%", "-").Replace(name)
	}
	if name != "" && name[0] >= '0' && name[0] <= '9' {
		return "host-" + name
	}
	return name
}

var (
	hostForm = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9._-]{0,251}[A-Za-z0-9])?$`)
	// userForm leaves out what looks like an option, a template or a piece of a shell command, and what can't be seen.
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
	for i, one := range texts {
		if hosts[i], err = ParseOne(one); err != nil {
			return nil, err
		}
	}

	return hosts, nil
}

// ParseOne reads a text that has no range.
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
	if port, err := strconv.ParseUint(h.Port, 10, 16); h.Port != "" && (err != nil || port == 0) {
		return h, errors.New("has no port from 1 to 65535 after its colon: write it like web1:22, or leave the port out")
	}
	return h, checkHost(h.Host)
}

// splitPort divides a text into a host and its port, if it has one.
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

	last := strings.LastIndexByte(text, ':')
	_, notWhole := netip.ParseAddr(text)
	_, notShorter := netip.ParseAddr(text[:last])
	_, noPort := strconv.ParseUint(text[last+1:], 10, 16)

	switch withPort := `"[` + text[:last] + "]" + text[last:] + `"`; {
	case notShorter != nil || noPort != nil:
		return text, "", nil
	case notWhole == nil:
		return "", "", fmt.Errorf(`has two readings: write "[%s]" if it is one address, or %s if it ends in a port`, text, withPort)
	default:
		return "", "", fmt.Errorf("needs brackets around the address: write %s", withPort)
	}
}

func checkHost(host string) error {
	if _, err := netip.ParseAddr(host); err == nil {
		return nil
	}

	decimal := leadingZero.ReplaceAllString(host, "$1$2")
	_, noAddress := netip.ParseAddr(decimal)
	switch {
	case numbersOnly.MatchString(host) && noAddress == nil:
		return fmt.Errorf("has two readings, because some programs take a number with a leading zero for octal: write %s if it is decimal",
			decimal)
	case numbersOnly.MatchString(host), !hostForm.MatchString(host):
		return errors.New("isn't a host: write it like web1, deploy@web1:22, 10.0.0.5 or web[01:20], one in each entry")
	}

	return nil
}

// Expand returns the texts that a text with ranges stands for, in their order. A text without a range stands for itself.
func Expand(text string) ([]string, error) {
	at := rangeForm.FindStringSubmatchIndex(text)
	if at == nil {
		return []string{text}, nil
	}

	parts := rangeForm.FindStringSubmatch(text)
	values, err := valuesOf(parts[1], parts[2], cmp.Or(parts[3], "1"))
	if err != nil {
		return nil, err
	}

	ends, err := Expand(text[at[1]:])
	if err != nil {
		return nil, err
	}
	if len(values)*len(ends) > MaxRange {
		return nil, errTooMany
	}

	var all []string
	for _, value := range values {
		for _, end := range ends {
			all = append(all, text[:at[0]]+value+end)
		}
	}

	return all, nil
}

var errTooMany = fmt.Errorf("stands for more than %d hosts: write a smaller range", MaxRange)

// valuesOf returns the values of a range, with its last one. Numbers have the width of the first one if that has a leading zero.
func valuesOf(first, last, steps string) (values []string, err error) {
	from, firstIsLetter := positionOf(first)
	to, lastIsLetter := positionOf(last)
	step, _ := strconv.Atoi(steps) // The pattern has matched a few digits.
	isPadded := func(number string) bool { return len(number) > 1 && number[0] == '0' }

	switch {
	case firstIsLetter != lastIsLetter, step == 0:
		return nil, errors.New("has no range that alsbot knows: write it like web[01:20], web[a:c] or web[1:9:2]")
	case from > to:
		return nil, fmt.Errorf("has a range that runs backwards: write [%s:%s]", last, first)
	case (to-from)/step >= MaxRange:
		return nil, errTooMany
	case (isPadded(first) || isPadded(last)) && len(first) != len(last):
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

// positionOf returns the number that one end of a range has, or the code of its letter.
func positionOf(end string) (position int, isLetter bool) {
	if number, err := strconv.Atoi(end); err == nil {
		return number, false
	}
	return int(end[0]), true
}
