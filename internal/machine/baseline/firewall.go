package baseline

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// This file has the part that is about the firewall.

// Table is a table of nftables or iptables that has rules, besides those of fail2ban and sshguard.
type Table struct {
	Family string `json:"family"`
	Name   string `json:"name"`
	// Input is true if it has rules for the packets to the host itself. Docker shares its tables with the host's own firewall, so
	// the table alone doesn't show that those are lost.
	Input bool `json:"input,omitempty"`
}

var (
	// firewalls has the services that load tables.
	firewalls = Patterns{"nftables", "*firewall*", "ufw", "netfilter-persistent", "ip*tables", "ferm", "shorewall*", "docker", "wg-quick"}
	// ruleCount matches a line of firewall.sh.
	ruleCount = regexp.MustCompile(`^([a-z0-9]{2,10}) ([A-Za-z0-9_./-]{1,100}) ([a-z]+) (\d+) (\d+)$`)
)

// maxTables limits the tables of a baseline.
const maxTables = 100

func (l *Observation) readTables(all sections) {
	if slices.Contains(all["firewall"], "failed") {
		l.Gaps = append(l.Gaps, NoFirewall)
		return
	}

	for _, line := range all["firewall"] {
		m := ruleCount.FindStringSubmatch(line)
		if m == nil || m[4] == m[5] || strings.HasPrefix(m[2], "f2b-") {
			continue
		}
		found := Table{Family: m[1], Name: m[2], Input: m[3] == "input"}
		if i := slices.IndexFunc(l.tables, found.is); i >= 0 {
			l.tables[i].Input = l.tables[i].Input || found.Input
		} else {
			l.tables = append(l.tables, found)
		}
	}

	slices.SortFunc(l.tables, func(a, b Table) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Family, b.Family)) })
}

func (t Table) is(other Table) bool { return t.Family == other.Family && t.Name == other.Name }

func (b *Baseline) takeTables(l Observation, rules Rules) {
	// From version 28 on, Docker has rules in the table raw only while some container runs.
	b.Tables = slices.DeleteFunc(slices.Clone(l.tables[:min(len(l.tables), maxTables)]), func(t Table) bool {
		return t.Name == "raw" && l.docker().IsActive()
	})

	// If no boot starts a firewall and the config ignores that, its tables needn't be back.
	for _, u := range l.units {
		if u.IsActive() && firewalls.HasUnit(u.Name) && l.isStartedByHand(*u) && rules.Ignore.hasUnit(*u) {
			b.Tables = nil
		}
	}
}

func (b Baseline) compareTables(l Observation, ignore Patterns) (losses []Loss) {
	for _, t := range b.Tables {
		loss := Loss{Kind: TableGone, Name: t.Name, Detail: t.Family}
		switch i := slices.IndexFunc(l.tables, t.is); {
		case i >= 0 && (l.tables[i].Input || !t.Input), ignore.match(t.Name), slices.Contains(l.Gaps, NoFirewall):
			continue
		case i >= 0:
			loss.Kind = InputGone
		}
		losses = append(losses, loss)
	}

	return losses
}
