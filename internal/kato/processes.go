package kato

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// This file maps processes to roles, and parses the two JSON outputs whose format is known from the product's source. Together
// they can replace `kato status` and `kato node list`, whose layouts are not documented.

// roleProcesses has the processes of each role that aren't named after it, as the product's /s/etc/kato lists them. The
// others are ROLE or ROLE_…, also in roles that an administrator has added.
var roleProcesses = map[string][]string{
	"base":    {"systail", "logyard", "logyard_remote", "logyard_sieve", "cloud_events", "docker_events"},
	"primary": {"config_redis", "nats_server", "health_manager", "applog_redis"},
	"controller": {"cloud_controller", "cloud_controller_ng", "cc_nginx", "cc_jobs", "cc_jobs_generic", "cc_jobs_local", "cc_monitor",
		"cc_stackato_clock", "cc_upload_server", "stackato_rest", "aok", "applog_endpoint", "app_store"},
	"router":        {"router2g"},
	"dea":           {"dir_server", "fence", "apptail"},
	"mdns":          {"app_mdns", "avahi_daemon", "avahi_publisher"},
	"load_balancer": {"nginx_load_balancer"},
	"filesystem":    nil, "harbor": nil, "mysql": nil, "postgresql": nil, "redis": nil, "mongodb": nil, "memcached": nil,
	"rabbit": nil, "rabbit3": nil,
}

var sharedProcesses = map[string][]string{
	"redis_server": {"primary", "mysql", "postgresql", "redis", "mongodb"},
	"postgresql":   {"primary", "postgresql"},
}

// RolesSharing returns the roles that need a process, if there are several. Such a process runs as long as one of them does.
func RolesSharing(process string) []string { return slices.Clone(sharedProcesses[process]) }

// OwnProcess reports whether a process belongs to a role and to no other.
func OwnProcess(role, process string) bool {
	process = strings.ReplaceAll(process, "-", "_")
	return sharedProcesses[process] == nil &&
		(slices.Contains(roleProcesses[role], process) || strings.HasPrefix(process+"_", strings.ReplaceAll(role, "-", "_")+"_"))
}

// ReadNodeConfig reads the output of `kato config get node --json`, and returns what ReadNodes would.
func ReadNodeConfig(out []byte) ([]Node, error) {
	const what = "kato's map of nodes"
	var config map[string]struct{ Roles map[string]string }
	if text, is := isJSON(out); !is || json.Unmarshal(text, &config) != nil || len(config) == 0 {
		return nil, unreadable(out, what)
	}

	var nodes []Node
	for _, ip := range slices.SortedFunc(maps.Keys(config), ByIP) {
		roles := slices.Sorted(maps.Keys(config[ip].Roles))
		if !isNodeName(ip) || len(roles) == 0 || !allRoleNames(roles) {
			return nil, unreadable(out, what)
		}
		nodes = append(nodes, Node{IP: ip, Roles: roles})
	}

	return oneCore(nodes), nil
}

// ReadProcessStates reads the output of `kato process list --json`, and returns what ReadProcesses would.
func ReadProcessStates(out []byte) (Status, error) {
	const what = "kato's map of processes"
	var states map[string]map[string]string
	if text, is := isJSON(out); !is || json.Unmarshal(text, &states) != nil {
		return nil, unreadable(out, what)
	}

	s := Status{}
	for node, processes := range states {
		for process, word := range processes {
			is := Condition(strings.ToUpper(word))
			if !isNodeName(node) || !RolePattern.MatchString(process) || !slices.Contains(conditions, is) {
				return nil, unreadable(out, what)
			}
			s.add(node, process, is)
		}
	}

	if len(s) == 0 {
		return nil, unreadable(out, what)
	}
	return s, nil
}

// ByRole turns the conditions of processes into those of the nodes' roles. A role is no healthier than its processes. A
// role without a known process is Unknown.
func (s Status) ByRole(nodes []Node) Status {
	roles := Status{}
	for _, name := range s.Nodes(anyRole) {
		i := slices.IndexFunc(nodes, func(n Node) bool { return n.IP == name || slices.Contains(n.Also, name) || len(nodes) == 1 })
		if i >= 0 {
			roles.addRoles(name, nodes[i].Roles, s[name])
		}
	}
	return roles
}

// addRoles adds the conditions of one node's roles.
func (s Status) addRoles(node string, roles []string, processes map[string]Condition) {
	names := slices.Sorted(maps.Keys(processes))
	strays := slices.Clone(names)
	allHealthy := true
	for _, role := range roles {
		for _, process := range names {
			condition := processes[process]
			shared := slices.Contains(sharedProcesses[process], role)
			if !shared && !OwnProcess(role, process) {
				continue
			}
			strays = slices.DeleteFunc(strays, func(other string) bool { return other == process })
			if !shared || !condition.Healthy() { // A shared process may run for another role, while this one is stopped.
				s.add(node, role, condition)
			}
		}

		if _, told := s[node][role]; !told {
			s.add(node, role, Unknown)
		}

		allHealthy = allHealthy && s[node][role].Healthy()
	}

	// An assigned process that alsbot doesn't know must not hide behind healthy roles. It counts for base, which every node has.
	for _, process := range strays {
		// kato calls a process ROGUE if it runs although it isn't assigned to the node.
		if condition := processes[process]; allHealthy && !condition.Healthy() && condition != "ROGUE" {
			s.add(node, "base", condition)
		}
	}
}
