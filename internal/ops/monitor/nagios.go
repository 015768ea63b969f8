package monitor

import (
	_ "embed" // The directive go:embed needs this import.
	"fmt"
	"maps"
	"slices"
	"strings"

	"alsbot/internal/model"
)

// nagiosText is filled in by plain replacement. With text/template the linker
// could drop no exported method, and the program would be a quarter larger.
//
//go:embed nagios.cfg
var nagiosText string

const (
	nagiosHost = `define host {
    use        %[1]s-node
    host_name  %[1]s-%[2]s
    alias      %[1]s %[3]s
    address    %[2]s
}
`
	nagiosGroup = `define hostgroup {
    hostgroup_name  %[1]s-%[2]s
    alias           %[2]s of %[1]s
    members         %[3]s
}
`
	nagiosCheck = `define service {
    use                  %[1]s-service
    host_name            %[1]s-%[2]s
    service_description  alsbot %[3]s
    check_command        %[1]s-alsbot!%[3]s
}
`
)

// nagios returns the Nagios configuration for the nodes that the survey found.
func nagios(c model.Cluster) string {
	var hostNames []string
	var hosts, groups, checks strings.Builder
	hostsByRole := map[string][]string{}
	for _, n := range c.Nodes {
		name := c.Name + "-" + n.IP
		hostNames = append(hostNames, name)
		fmt.Fprintf(&hosts, nagiosHost, c.Name, n.IP, strings.Join(n.Roles, " "))
		for _, role := range n.Roles {
			hostsByRole[role] = append(hostsByRole[role], name)
		}
	}

	for _, role := range slices.Sorted(maps.Keys(hostsByRole)) {
		fmt.Fprintf(&groups, nagiosGroup, c.Name, role, strings.Join(hostsByRole[role], ","))
	}

	for _, check := range NagiosChecks {
		fmt.Fprintf(&checks, nagiosCheck, c.Name, c.CoreIP(), check)
	}

	placeholders := strings.NewReplacer(
		"<cluster>", c.Name,
		"<own>", nagiosFlags(c),
		"<members>", strings.Join(hostNames, ","),
		"<hosts>\n", hosts.String(),
		"<groups>\n", groups.String(),
		"<checks>\n", checks.String(),
	)
	return placeholders.Replace(nagiosText)
}

// nagiosFlags returns the flags with which the Nagios plugin, `alsbot nagios`, finds this bot's config and socket.
func nagiosFlags(c model.Cluster) string {
	flags := ""
	if c.Config != "" {
		flags += " --config " + nagiosWord(c.Config)
	}
	if c.Socket != "" {
		flags += " --socket " + nagiosWord(c.Socket)
	}
	return flags
}

// nagiosWord quotes one word of a command line twice: for Nagios, where $ begins a macro and ; a comment, and for the shell that
// Nagios starts.
func nagiosWord(s string) string {
	if model.PathPattern.MatchString(s) {
		return s
	}
	return "'" + strings.NewReplacer("'", `'\''`, "$", "$$", ";", `\;`).Replace(s) + "'"
}
