package firstconfig

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/text/hostform"
)

// This file reads what `ansible-inventory --list` prints. That output contains passwords too, so no error quotes it.

// maxInventory is enough for tens of thousands of hosts with their variables.
const maxInventory = 256 << 20

// group is one top-level entry of the inventory: a group of hosts, or the entry _meta.
type group struct {
	Hosts    []text               `json:"hosts"`
	Children []text               `json:"children"`
	Vars     variables            `json:"vars"`     // Only --export leaves variables with their groups.
	Hostvars map[string]variables `json:"hostvars"` // Only _meta has this.
}

// ReadInventory returns the hosts of an inventory in its order, each with its groups as roles. It notes what it can't take over.
func (d *Draft) ReadInventory(in io.Reader, config AnsibleConfig) (wanted []Wanted, err error) {
	var groups map[string]group
	err = json.NewDecoder(io.LimitReader(in, maxInventory)).Decode(&groups)
	if err != nil || groups["all"].Children == nil {
		// The decoder's error could quote a password.
		return nil, errors.New("isn't what `ansible-inventory --list` prints. " +
			"To convert it, run `ansible-inventory -i FILE --list >hosts.json`")
	}

	names, memberOf, depth := walkGroups(groups)
	if len(names) == 0 {
		return nil, errors.New("has no hosts. ansible-inventory prints that for a file that it doesn't find, " +
			"so check the file after its -i")
	}
	if len(names) > hostform.MaxHosts {
		return nil, fmt.Errorf("has %d hosts, and the limit of one alsbot is %d. Choose some with `ansible-inventory --limit GROUP --list`",
			len(names), hostform.MaxHosts)
	}

	for _, name := range names {
		inventoryHost := ansibleHost{name: name, vars: variablesOf(name, memberOf[name], groups, depth), config: config}
		w, err := inventoryHost.toWanted()
		if err != nil {
			d.notes.add(name, "left out, because "+err.Error())
			continue
		}

		for _, note := range inventoryHost.notes {
			d.notes.add(name, note)
		}

		w.Roles = withRoles(nil, memberOf[name])
		wanted = append(wanted, w)
	}

	return wanted, nil
}

// walkGroups follows the tree of an inventory's groups. It returns the hosts in the inventory's order, for each host the groups that
// contain it directly or through their children, and for each group its greatest distance from `all`.
func walkGroups(groups map[string]group) (hosts []string, memberOf map[string][]string, depth map[string]int) {
	memberOf = map[string][]string{}
	depth = map[string]int{}
	var walk func(name string, ancestors []string)
	walk = func(name string, ancestors []string) {
		if slices.Contains(ancestors, name) { // The groups form a cycle.
			return
		}

		depth[name] = max(depth[name], len(ancestors))
		lineage := append(slices.Clip(ancestors), name)
		for _, member := range groups[name].Hosts {
			host := string(member)
			if _, seen := memberOf[host]; !seen {
				hosts = append(hosts, host)
			}
			memberOf[host] = append(memberOf[host], lineage...)
		}

		for _, child := range groups[name].Children {
			walk(string(child), lineage)
		}
	}

	walk("all", nil)
	for _, name := range slices.Sorted(maps.Keys(groups)) { // This also finds the groups that `all` doesn't lead to.
		walk(name, []string{"all"})
	}
	return hosts, memberOf, depth
}

var notInRole = regexp.MustCompile(`[^a-z0-9_-]+`)

// withRoles appends the names of groups to a host's roles, in a form that the config accepts. It skips `all` and `ungrouped`, into which
// Ansible puts hosts by itself.
func withRoles(roles, groups []string) []string {
	const maxRole = 64
	for _, name := range groups {
		role := strings.Trim(notInRole.ReplaceAllString(strings.ToLower(name), "-"), "_-")
		role = role[:min(len(role), maxRole)]
		isImplicit := name == "all" || name == "ungrouped"
		if !isImplicit && role != "" && !slices.Contains(roles, role) {
			roles = append(roles, role)
		}
	}
	return roles
}

// variablesOf returns a host's variables. As in Ansible, the host's own variables win, and then those of the deepest group. Among groups of
// one depth, the highest priority wins, and then the last name.
func variablesOf(host string, memberOf []string, groups map[string]group, depth map[string]int) variables {
	priority := func(name string) int {
		written := cmp.Or(groups[name].Vars["ansible_group_priority"], "1")
		number, _ := strconv.Atoi(string(written)) // Ansible prints only numbers here.
		return number
	}

	ordered := append([]string{"all"}, memberOf...)
	slices.SortFunc(ordered, func(a, b string) int {
		return cmp.Or(cmp.Compare(depth[a], depth[b]), cmp.Compare(priority(a), priority(b)), cmp.Compare(a, b))
	})

	vars := variables{}
	for _, name := range slices.Compact(ordered) {
		maps.Copy(vars, groups[name].Vars)
	}

	maps.Copy(vars, groups["_meta"].Hostvars[host])

	short, _, _ := strings.Cut(host, ".")
	vars["inventory_hostname"] = text(host)
	vars["inventory_hostname_short"] = text(short)
	return vars
}
