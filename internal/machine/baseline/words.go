package baseline

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// This file fills in the words of the table of parts. No decision depends on them.

// Words says what a loss or a restart risk is, and what to do about it.
//
// The table's texts have placeholders: {name} is what a person calls the thing, and {plain} is its name in a command. {where} is
// "on web1" or "there", and {host} is "web1". {port}, {detail}, {quotation}, {was}, {is} and {path} are the further facts.
type Words struct {
	Clause string
	// Fix is "" if a restart of the service repairs the loss. If there is a Command to run on the host, Fix is a format with one %s.
	Fix, Command string
	// Key is the key of the config that makes a roll accept the finding, and Entry is what roll.ignore would have to list.
	Key   Key
	Entry string
	// IfRebooted says what a reboot does to a host with a restart risk.
	IfRebooted string
	// Retried says, after "which", why a service or a container with a loss got its one restart.
	Retried string
}

// Key is a key of the config.
type Key int

// The keys.
const (
	Ignore Key = iota
	Observe
)

// maxQuotation is how many characters a sentence quotes from a host.
const maxQuotation = 140

// CalledSites returns what a sentence calls one or several sites, such as "the site example.com". names must not be empty.
func CalledSites(names []string) string {
	var plain []string
	for _, name := range names {
		plain = append(plain, Plain(name))
	}

	switch {
	case len(names) > 1:
		return "the sites " + prose.UpToThree(plain)
	case names[0] == defaultSite:
		return "the default site"
	}

	return "the site " + plain[0]
}

// Called returns what a sentence calls a unit, a container or a site, such as "nginx" or "the container shop".
func Called(name string) string {
	if IsSite(name) {
		return CalledSites([]string{name})
	}
	if IsContainer(name) {
		return "the container " + Plain(name)
	}
	return Short(name)
}

// Plain returns the name of a service, a container or a site without its suffix.
func Plain(name string) string {
	if IsSite(name) {
		return strings.TrimSuffix(name, siteSuffix)
	}
	if plain, isContainer := strings.CutSuffix(name, containerSuffix); isContainer {
		return plain
	}
	return Short(name)
}

// Subject returns what a loss is about, in a word or two.
func (loss Loss) Subject() string {
	if loss.Part == PartFirewall {
		return "the firewall"
	}
	if loss.Part == PartForwarding {
		return "forwarding"
	}
	return cmp.Or(Brief(loss.Name), "systemd")
}

// Brief returns a name without its suffix, as Plain does, but says "the default site" for the site that has no name.
func Brief(name string) string {
	if name == defaultSite {
		return Called(name)
	}
	return Plain(name)
}

// Words returns the texts that tell people what no longer works on a host, and how to fix it, such as "nginx keeps crashing on web1".
// where is "on web1" or "there", and host is "web1".
func (loss Loss) Words(where, host string) Words {
	// Each part of the baseline, such as the services or the containers, has texts for some kinds of loss. The texts of the loss's own
	// part are preferred. Otherwise those of the first part that has the kind are used.
	var words Words
	for _, p := range parts {
		candidate, isListed := p.losses[loss.Kind]
		isPreferred := words.Clause == "" || p.name == loss.Part
		if isListed && isPreferred {
			words = candidate
		}
	}

	if loss.Kind == Unreadable {
		loss.Detail = cmp.Or(loss.Detail, "systemd gives no usable answer")
	}
	if loss.IsOfSite() {
		words.Entry = ignoreEntryFor(loss.Name)
	}
	if loss.Path != "" {
		loss.Path = " at " + loss.Path
	}

	words.Retried = cmp.Or(words.Retried, "didn't work after the boot")
	return words.filled(loss, where, host)
}

// Words returns the texts that tell people why a restart or a reboot would harm a host, such as "No boot would start nginx on web1".
// They also say how to fix that. where names the hosts, as in "on web1 and web2".
func (risk RestartRisk) Words(where string) Words {
	var words Words
	for _, p := range parts {
		words = cmp.Or(words, p.risks[risk.Kind])
	}
	words.IfRebooted = cmp.Or(words.IfRebooted, "It stays down after the reboot, and the roll then stops")

	// A risk has either a complaint or a user, and never both.
	facts := Loss{Name: risk.Name, Port: risk.Port, Detail: risk.Complaint + risk.User}
	return words.filled(facts, where, "")
}

// filled returns the words with their placeholders replaced by the fields of facts, and by where and host.
// The names in Command are quoted for a shell.
func (w Words) filled(facts Loss, where, host string) Words {
	fill := strings.NewReplacer(
		"{name}", Called(facts.Name),
		"{plain}", Plain(facts.Name),
		"{where}", where,
		"{host}", host,
		"{was}", fmt.Sprint(facts.Was),
		"{is}", fmt.Sprint(facts.Is),
		"{path}", facts.Path,
		"{port}", strconv.Itoa(facts.Port),
		"{detail}", Short(facts.Detail),
		"{quotation}", printed.Quotation(facts.Detail, maxQuotation),
	)
	w.Clause = fill.Replace(w.Clause)
	w.Fix = fill.Replace(w.Fix)
	// Entry is what roll.ignore would have to list. By default, that is the plain name.
	w.Entry = fill.Replace(cmp.Or(w.Entry, "{plain}"))

	name := shell.Names(Plain(facts.Name))
	if strings.HasPrefix(facts.Name, "-") { // The command must not take the name for an option.
		name = "-- " + name
	}

	w.Command = strings.NewReplacer("{plain}", name, "{detail}", shell.Names(facts.Detail)).Replace(w.Command)
	return w
}

// GapClauses tells people what can't be compared on some hosts, and why, as in "Sites can't be asked on web1: perl has failed".
// A gap is one such reason. where returns the hosts that have a gap, as in "on web1", or "" if none has it.
func GapClauses(where func(Gap) string) (clauses []string) {
	for _, p := range parts {
		for _, gap := range slices.Sorted(maps.Keys(p.gaps)) {
			if hosts := where(gap); hosts != "" {
				clauses = append(clauses, strings.Replace(p.gaps[gap], "{where}", hosts, 1))
			}
		}
	}
	return clauses
}
