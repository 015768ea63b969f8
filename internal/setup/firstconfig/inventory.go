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
	"strings"

	"alsbot/internal/setup/hostform"
)

// This file reads what `ansible-inventory --list` prints. That has passwords too, so only the variables below are decoded at all.

// maxInventory is enough for tens of thousands of hosts with their variables.
const maxInventory = 256 << 20

type group struct {
	Hosts    []text             `json:"hosts"`
	Children []text             `json:"children"`
	Hostvars map[string]ansible `json:"hostvars"` // Only _meta has this.
}

// ansible has the variables that say how a host is reached. Several have an older name too.
type ansible struct {
	Connection text `json:"ansible_connection"`
	Host       text `json:"ansible_host"`
	SSHHost    text `json:"ansible_ssh_host"`
	Port       text `json:"ansible_port"`
	SSHPort    text `json:"ansible_ssh_port"`
	User       text `json:"ansible_user"`
	SSHUser    text `json:"ansible_ssh_user"`
	Key        text `json:"ansible_private_key_file"`
	SSHKey     text `json:"ansible_ssh_private_key_file"`
	CommonArgs text `json:"ansible_ssh_common_args"`
	ExtraArgs  text `json:"ansible_ssh_extra_args"`
}

// text is a string or a number. Ansible wraps a string that came from a plugin, and one that is encrypted.
type text string

// unknownValue stands for a value that only Ansible can work out. It looks like a template, which is another such value.
const unknownValue = "{{}}"

// UnmarshalJSON implements json.Unmarshaler.
func (t *text) UnmarshalJSON(raw []byte) error {
	var value any
	if err := json.Unmarshal(raw, &value); err != nil {
		return err
	}
	if wrapped, isWrapped := value.(map[string]any); isWrapped && wrapped["__ansible_unsafe"] != nil {
		value = wrapped["__ansible_unsafe"]
	}
	switch value.(type) {
	case nil:
	case string, float64:
		*t = text(fmt.Sprint(value))
	default:
		*t = unknownValue
	}
	return nil
}

// ReadInventory returns the hosts of an inventory in its order, each with its groups as roles. It notes what it can't take over.
func (d *Draft) ReadInventory(in io.Reader) (wanted []Wanted, err error) {
	var groups map[string]group
	if err := json.NewDecoder(io.LimitReader(in, maxInventory)).Decode(&groups); err != nil || groups["all"].Children == nil {
		// The decoder's error could quote a password.
		return nil, errors.New("isn't what `ansible-inventory --list` prints. " +
			"To convert it, run `ansible-inventory -i FILE --list >hosts.json`")
	}
	var names []string
	roles := map[string][]string{}
	var walk func(name string, above []string)
	walk = func(name string, above []string) {
		if slices.Contains(above, name) {
			return
		}
		above = append(slices.Clip(above), name)
		for _, host := range groups[name].Hosts {
			if _, seen := roles[string(host)]; !seen {
				names = append(names, string(host))
			}
			roles[string(host)] = withRoles(roles[string(host)], above)
		}
		for _, child := range groups[name].Children {
			walk(string(child), above)
		}
	}
	for _, name := range append([]string{"all"}, slices.Sorted(maps.Keys(groups))...) {
		walk(name, nil)
	}
	if len(names) == 0 {
		return nil, errors.New("has no hosts. ansible-inventory prints that for a file that it doesn't find, " +
			"so check the file after its -i")
	}
	for _, name := range names {
		w, err := d.wantedOf(name, groups["_meta"].Hostvars[name])
		if err != nil {
			d.notes.add(name, "left out, because "+err.Error())
			continue
		}
		w.Roles = roles[name]
		wanted = append(wanted, w)
	}
	return wanted, nil
}

var notInRole = regexp.MustCompile(`[^a-z0-9_-]+`)

// withRoles adds groups to a host's roles. Every host is in `all`, and in `ungrouped` if it is in no other.
func withRoles(roles, groups []string) []string {
	const maxRole = 64
	for _, name := range groups {
		role := strings.Trim(notInRole.ReplaceAllString(strings.ToLower(name), "-"), "_-")
		role = role[:min(len(role), maxRole)]
		if name != "all" && name != "ungrouped" && role != "" && !slices.Contains(roles, role) {
			roles = append(roles, role)
		}
	}
	return roles
}

var (
	jumpOption    = regexp.MustCompile(`(?i:(?:-o *)?['"]?ProxyJump[= ]+|-J +)['"]?([^\s'"]+)['"]*`)
	commandOption = regexp.MustCompile(`(?i)(?:-o *)?(?:ProxyCommand[= ]+(?:"([^"]*)"|'([^']*)')|['"]ProxyCommand[= ]+([^'"]*)['"])`)
)

// wantedOf returns how the inventory reaches a host. The error is a clause that says why alsbot can't do the same.
func (d *Draft) wantedOf(name string, vars ansible) (w Wanted, err error) {
	if !slices.Contains([]text{"", "ssh", "smart", "paramiko", "ansible.builtin.ssh"}, vars.Connection) {
		return w, errors.New("Ansible doesn't reach it over SSH") //nolint:staticcheck // a name begins it
	}
	address := string(cmp.Or(vars.SSHHost, vars.Host, text(name)))
	port := string(cmp.Or(vars.SSHPort, vars.Port))
	login := string(cmp.Or(vars.SSHUser, vars.User))
	args := string(vars.CommonArgs + " " + vars.ExtraArgs)
	w = Wanted{Name: name, Key: string(cmp.Or(vars.SSHKey, vars.Key))}
	if strings.Contains(address+port+args, "{{") {
		return w, errors.New("a template says where it is, and only Ansible can fill that in")
	}
	if strings.Contains(login+w.Key, "{{") {
		d.notes.add(name, "a template names its user or its key, so both come from ssh's config")
		login, w.Key = "", ""
	}
	w.Host, err = hostform.ParseOne("[" + address + "]" + strings.TrimSuffix(":"+port, ":"))
	if err != nil || login != "" && !hostform.IsUser(login) {
		return w, errors.New("alsbot doesn't accept its address, its port or its user")
	}
	w.User = login
	if m := commandOption.FindStringSubmatch(args); m != nil {
		if w.Jump = jumpOf(m[1] + m[2] + m[3]); w.Jump == "" {
			return w, errors.New("alsbot runs no ProxyCommand. It can use a bastion, which ssh calls ProxyJump")
		}
		args = strings.Replace(args, m[0], "", 1)
	} else if m := jumpOption.FindStringSubmatch(args); m != nil {
		w.Jump = m[1]
		args = strings.Replace(args, m[0], "", 1)
	}
	if strings.TrimSpace(args) != "" {
		d.notes.add(name, "of the inventory's arguments for ssh, only a bastion is taken over")
	}
	return w, nil
}
