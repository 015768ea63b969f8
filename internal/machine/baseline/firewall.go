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
	// Input is true if the table has rules for the packets to the host itself. Docker shares its tables with the host's own firewall,
	// so a table may still exist after those rules were lost.
	Input bool `json:"input,omitempty"`
}

var (
	// firewalls lists the services that load tables.
	firewalls = Patterns{"nftables", "*firewall*", "ufw", "netfilter-persistent", "ip*tables", "ferm", "shorewall*", "docker", "wg-quick"}
	// ruleCount matches a line "FAMILY TABLE HOOK RULES BANS" of firewall.sh. BANS counts the rules of fail2ban and sshguard.
	ruleCount = regexp.MustCompile(`^([a-z0-9]{2,10}) ([A-Za-z0-9_./-]{1,100}) ([a-z]+) (\d+) (\d+)$`)
)

// maxTables limits the tables of a baseline.
const maxTables = 100

// readTables reads the firewall's tables from the output of firewall.sh, and sorts them by name and family.
func (obs *Observation) readTables(output sections) {
	if slices.Contains(output["firewall"], "failed") {
		obs.Gaps = append(obs.Gaps, NoFirewall)
		return
	}

	for _, line := range output["firewall"] {
		m := ruleCount.FindStringSubmatch(line)
		if m == nil {
			continue
		}

		// The bans of fail2ban and sshguard come and go, so they don't count as rules.
		table := Table{Family: m[1], Name: m[2], Input: m[3] == "input"}
		hasOnlyBans := m[4] == m[5] || strings.HasPrefix(table.Name, "f2b-")
		if hasOnlyBans {
			continue
		}

		// The script prints several lines for one table, which are merged.
		if i := slices.IndexFunc(obs.tables, table.is); i >= 0 {
			obs.tables[i].Input = obs.tables[i].Input || table.Input
		} else {
			obs.tables = append(obs.tables, table)
		}
	}

	slices.SortFunc(obs.tables, func(a, b Table) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Family, b.Family)) })
}

// is reports whether two values describe the same table, whatever rules they have.
func (t Table) is(other Table) bool { return t.Family == other.Family && t.Name == other.Name }

// takeTables records the firewall's tables that have to be back after a change.
func (b *Baseline) takeTables(obs Observation, rules Rules) {
	b.Tables = slices.Clone(obs.tables[:min(len(obs.tables), maxTables)])
	if obs.docker().IsActive() {
		// From version 28 on, Docker has rules in the table raw only while some container runs.
		b.Tables = slices.DeleteFunc(b.Tables, func(t Table) bool { return t.Name == "raw" })
	}

	// If no boot starts a firewall and the config ignores that, its tables needn't be back.
	for _, u := range obs.units {
		isActiveFirewall := u.IsActive() && firewalls.HasUnit(u.Name)
		if isActiveFirewall && obs.isStartedByHand(*u) && rules.Ignore.hasUnit(*u) {
			b.Tables = nil
		}
	}
}

// compareTables returns a loss for each table of the firewall that is gone, or that lost its rules for input.
func (b Baseline) compareTables(obs Observation, ignore Patterns) (losses []Loss) {
	if slices.Contains(obs.Gaps, NoFirewall) {
		return nil
	}

	for _, table := range b.Tables {
		if ignore.match(table.Name) {
			continue
		}

		i := slices.IndexFunc(obs.tables, table.is)
		switch {
		case i < 0:
			losses = append(losses, Loss{Kind: TableGone, Name: table.Name, Detail: table.Family})
		case table.Input && !obs.tables[i].Input:
			losses = append(losses, Loss{Kind: InputGone, Name: table.Name, Detail: table.Family})
		}
	}

	return losses
}
