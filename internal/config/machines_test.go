package config_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
)

// hostsCluster returns an entry of `clusters` with more keys, and one host for each address.
func hostsCluster(name, keys string, addresses ...string) string {
	var hosts []string
	for i, address := range addresses {
		hosts = append(hosts, fmt.Sprintf("{name: h%d, address: %q}", i, address))
	}
	return fmt.Sprintf("  - {name: %s, kind: hosts, user: u, known_hosts: hosts, hosts: [%s], %s}\n", name, strings.Join(hosts, ", "), keys)
}

func TestMachinesFollowChangesAfterLoad(t *testing.T) {
	c := load(t, minimal+hostsCluster("a", "", "one:22")+hostsCluster("b", "", "ONE:022", "two:22")+hostsCluster("c", "", "three:22"))
	if c.Machines() != c.Machines() { //nolint:staticcheck // Two calls must return one index.
		t.Error("the machines of an unchanged config were resolved again")
	}
	if got := c.Machines().Sharing("b"); !slices.Equal(got, []string{"a"}) {
		t.Errorf("b shares machines with %v", got)
	}
	c.Clusters[3].Hosts[0].Address = "two:22"
	if machines := c.Machines(); machines.Circle("a") != machines.Circle("c") || machines.Circle("a") == machines.Circle("prod") {
		t.Error("a and c aren't linked through b, or prod is linked too")
	}
	c.Clusters[1].Via = "ops@bastion:22"
	if got := c.Machines().Sharing("b"); !slices.Equal(got, []string{"c"}) {
		t.Errorf("with a behind a bastion, b shares machines with %v", got)
	}
}

func TestAGroupWithACoreThatIsAlsoAHostStaysAccepted(t *testing.T) {
	core := load(t, minimal).Clusters[0].Core
	c := load(t, minimal+hostsCluster("machines", "", core)+"groups: {both: [prod, machines]}")
	if !strings.Contains(strings.Join(c.Warnings, "\n"), "shares a machine with prod") {
		t.Errorf("the warnings are %q", c.Warnings)
	}
	if all, _ := c.Group(config.GroupAll); len(all) != 2 || len(c.Machines().Sharing(all[0].Name)) != 1 {
		t.Errorf("the group all is %v", all)
	}
}

func TestAMachineObeysTheWindowsOfAllItsNames(t *testing.T) {
	friday := time.Date(2027, time.January, 1, 0, 0, 0, 0, time.UTC)
	for name, test := range map[string]struct {
		fleet, web, db string
		opens          string
		warns          bool
	}{
		"only the other name has windows": {web: "Sat 02:00-05:00", opens: "Sat 02:00"},
		"the windows overlap":             {fleet: "01:00-04:00", web: "Sat 02:00-05:00", db: "Sat 03:00-06:00", opens: "Sat 03:00"},
		"the zones differ":                {fleet: "Sat 00:00-05:00", web: "Sat 03:00-06:00 Europe/Berlin", opens: "Sat 02:00"},
		"one name never overlaps": {
			fleet: "Sat 01:00-04:00", web: "Sun 02:00-05:00", db: "03:00-06:00", opens: "Sat 03:00", warns: true,
		},
		"the others exclude each other": {web: "Sat 02:00-05:00", db: "Sun 02:00-05:00", opens: "Fri 00:00", warns: true},
	} {
		c := load(t, minimal+hostsCluster("fleet", "windows: ["+test.fleet+"]", "one:22", "two:22")+
			hostsCluster("web", "windows: ["+test.web+"]", "one:22")+hostsCluster("db", "windows: ["+test.db+"]", "two:22"))
		wait := config.Cluster{Windows: c.WindowsOf("fleet")}.Opens(friday)
		if got := friday.Add(wait).Format("Mon 15:04"); got != test.opens {
			t.Errorf("%s: the window opens on %s", name, got)
		}
		if strings.Contains(strings.Join(c.Warnings, "\n"), "don't overlap") != test.warns {
			t.Errorf("%s: the warnings are %q", name, c.Warnings)
		}
	}
}

func TestASealedConfigGivesTheSameRulesAndItsCopyIsFree(t *testing.T) {
	text := minimal + hostsCluster("a", "approval: {quorum: 2}", "one:22") + hostsCluster("b", "", "one:22") + hostsCluster("c", "", "two:22")
	c := load(t, text)
	c.Seal()
	for range 2 {
		if b, other := c.ApprovalOf("b").Quorum, c.ApprovalOf("c").Quorum; b != 2 || other != 1 {
			t.Errorf("the quorums are %d for the twin of a, and %d for the other cluster", b, other)
		}
	}
	changed := *c
	changed.Clusters = slices.Clone(c.Clusters)
	changed.Clusters[3].Hosts = c.Clusters[1].Hosts
	if got := changed.ApprovalOf("c").Quorum; got != 2 {
		t.Errorf("in the copy, c has a's machine and the quorum %d", got)
	}
}
