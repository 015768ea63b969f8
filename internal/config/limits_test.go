package config_test

import (
	"strings"
	"testing"
)

func TestAConfigAtTheLimitOfHostsLoads(t *testing.T) {
	cfg, err := loadWith(t, bare+"      - a[1:10000]\n      - b[1:100]x[1:199:2]\n")
	if err != nil {
		t.Fatal(err)
	}
	if got := len(cfg.Clusters[0].Hosts); got != 20_000 {
		t.Errorf("the cluster has %d hosts", got)
	}
}

func TestAConfigOverALimitGetsOneMistakeWithItsLine(t *testing.T) {
	aliases := "      - &h {name: a, roles: [" + strings.Repeat("a, ", 1000) + "]}\n" + strings.Repeat("      - *h\n", 1000)
	for name, c := range map[string]struct{ hosts, variable, want string }{
		"one host too many": {hosts: "      - a[1:20000]\n      - b\n", want: `c.yaml:8: clusters[0].hosts[1]: "b" makes more than 20000`},
		"many ranges":       {hosts: strings.Repeat("      - a[1:9999]\n", 50), want: "c.yaml:9: clusters[0].hosts[2]"},
		"ranges in a name":  {hosts: `      - {name: "a[1:999][1:999]", address: b}`, want: "c.yaml:7: clusters[0].hosts[0]"},
		"two clusters":      {hosts: "      - a[1:15000]\n  - {name: b, hosts: \"b[1:15000]\"}", want: "c.yaml:8: clusters[1].hosts[0]"},
		"a variable":        {variable: "ALSBOT_CLUSTERS__0__HOSTS=a[1:15000],b[1:15000]", want: "ALSBOT_CLUSTERS__0__HOSTS"},
		"aliases":           {hosts: aliases, want: "c.yaml:505: with *h"},
	} {
		_, err := loadWith(t, bare+c.hosts, c.variable)
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Count(err.Error(), "which is the limit") != 1 {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}
