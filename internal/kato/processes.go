package kato

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// This file maps processes to roles, and parses the two JSON outputs whose format is known from the product's source. Together
// they can replace `kato status` and `kato node list`, whose layouts are not documented.

// roleProcesses lists, for each role that the product ships, the processes that aren't named after the role, as /s/etc/kato lists them.
// The other processes are named ROLE or ROLE_…, also in roles that an administrator added.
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

// isShippedRole reports whether a word is the name of a role that the product ships.
func isShippedRole(word string) bool {
	_, isShipped := roleProcesses[word]
	return isShipped
}

// sharedProcesses lists the roles of each process that several roles need.
var sharedProcesses = map[string][]string{
	"redis_server": {"primary", "mysql", "postgresql", "redis", "mongodb"},
	"postgresql":   {"primary", "postgresql"},
}

// RolesSharing returns the roles that need a process, if there are several. Such a process runs as long as one of them does.
func RolesSharing(process string) []string { return slices.Clone(sharedProcesses[process]) }

// OwnProcess reports whether a process belongs to a role and to no other, as router2g belongs to the role router.
func OwnProcess(role, process string) bool {
	process = strings.ReplaceAll(process, "-", "_")
	if sharedProcesses[process] != nil {
		return false
	}

	prefix := strings.ReplaceAll(role, "-", "_")
	isNamedAfterRole := process == prefix || strings.HasPrefix(process, prefix+"_")
	return isNamedAfterRole || slices.Contains(roleProcesses[role], process)
}

// ReadNodeConfig reads a cluster's nodes and their roles from the output of `kato config get node --json`. The nodes are sorted by IP.
func ReadNodeConfig(out []byte) ([]Node, error) {
	const what = "kato's map of nodes"
	var config map[string]struct{ Roles map[string]string }
	text, isJSON := asJSON(out)
	if !isJSON || json.Unmarshal(text, &config) != nil || len(config) == 0 {
		return nil, unreadable(out, what)
	}

	var nodes []Node
	for _, ip := range slices.SortedFunc(maps.Keys(config), ByIP) {
		roles := slices.Sorted(maps.Keys(config[ip].Roles))
		hasRoles := len(roles) > 0 && allRoleNames(roles)
		if !isNodeName(ip) || !hasRoles {
			return nil, unreadable(out, what)
		}
		nodes = append(nodes, Node{IP: ip, Roles: roles})
	}

	return mergeCoreNames(nodes), nil
}

// ReadProcessStates reads the state of each process on each node, such as RUNNING, from the output of `kato process list --json`.
func ReadProcessStates(out []byte) (Status, error) {
	const what = "kato's map of processes"
	var states map[string]map[string]string
	if text, isJSON := asJSON(out); !isJSON || json.Unmarshal(text, &states) != nil {
		return nil, unreadable(out, what)
	}

	status := Status{}
	for node, processes := range states {
		for process, word := range processes {
			condition := Condition(strings.ToUpper(word))
			hasValidNames := isNodeName(node) && RolePattern.MatchString(process)
			if !hasValidNames || !slices.Contains(conditions, condition) {
				return nil, unreadable(out, what)
			}
			status.add(node, process, condition)
		}
	}

	if len(status) == 0 {
		return nil, unreadable(out, what)
	}
	return status, nil
}

// ByRole turns a status of processes into a status of the roles of some nodes. A role is no healthier than its processes. A role without
// a known process is Unknown. The processes of a node that isn't in nodes are left out.
func (s Status) ByRole(nodes []Node) Status {
	roles := Status{}
	for _, name := range s.Nodes(anyRole) {
		// A cluster's only node may have any name in the status.
		i := slices.IndexFunc(nodes, func(n Node) bool {
			hasName := n.IP == name || slices.Contains(n.Also, name)
			return hasName || len(nodes) == 1
		})
		if i >= 0 {
			roles.addRoles(name, nodes[i].Roles, s[name])
		}
	}
	return roles
}

// addRoles adds the state of each role of one node, which it derives from the states of the node's processes, such as RUNNING or FATAL.
// A role is no healthier than its processes. A role without a known process is Unknown.
func (s Status) addRoles(node string, roles []string, processes map[string]Condition) {
	names := slices.Sorted(maps.Keys(processes))
	hasRole := map[string]bool{}
	allHealthy := true
	for _, role := range roles {
		for _, process := range names {
			isShared := slices.Contains(sharedProcesses[process], role)
			if !isShared && !OwnProcess(role, process) {
				continue
			}
			hasRole[process] = true

			// A healthy shared process proves nothing, because it may run for another role while this role is stopped.
			if condition := processes[process]; !isShared || !condition.Healthy() {
				s.add(node, role, condition)
			}
		}

		if _, hasCondition := s[node][role]; !hasCondition {
			s.add(node, role, Unknown)
		}
		allHealthy = allHealthy && s[node][role].Healthy()
	}
	if !allHealthy {
		return
	}

	// An assigned process of no known role must not hide behind healthy roles. It counts for base, which every node has.
	for _, process := range names {
		condition := processes[process]
		// kato calls a process ROGUE if it runs although it isn't assigned to the node.
		isAssigned := condition != "ROGUE"
		if isAssigned && !hasRole[process] && !condition.Healthy() {
			s.add(node, "base", condition)
		}
	}
}
