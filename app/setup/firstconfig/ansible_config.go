package firstconfig

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

// This file asks `ansible-config` what ansible.cfg and the ANSIBLE_* variables set. No inventory has those settings.

// AnsibleConfig has the settings that apply to a host unless its inventory has others.
type AnsibleConfig struct {
	// values has ansible-config's names: those of the ssh plugin in lower case, and the general ones in upper case.
	values variables
}

// dumped is a setting that ansible-config has printed, or the list of the ssh plugin's settings.
type dumped struct {
	Name  string   `json:"name"`
	Value text     `json:"value"`
	SSH   []dumped `json:"ssh"`
}

// AskAnsible returns the config that Ansible has in the current directory. It adds a note if Ansible can't say, or if another ansible.cfg
// lies beside the inventory.
func (d *Draft) AskAnsible(ctx context.Context, inventory string) AnsibleConfig {
	general, err := dumpAnsibleConfig(ctx)
	var ofSSH []dumped
	if err == nil {
		ofSSH, err = dumpAnsibleConfig(ctx, "--type", "connection", "ssh")
	}
	if err != nil {
		why := "`ansible-config dump --format json` has failed" // Its complaint could quote a password.
		if errors.Is(err, exec.ErrNotFound) {
			why = "ansible-config isn't installed"
		}
		d.notes.add("ansible.cfg and ANSIBLE_*", "not read, because "+why+". If they set a user, key, port or bastion, add that to the config")
		return AnsibleConfig{}
	}

	values := variables{}
	for _, entry := range slices.Concat(general, ofSSH) {
		for _, one := range append(entry.SSH, entry) {
			values[one.Name] = one.Value
		}
	}

	beside := filepath.Join(filepath.Dir(inventory), "ansible.cfg")
	used, _ := os.Stat(string(values["CONFIG_FILE"])) // Ansible may use no file at all.
	if other, err := os.Stat(beside); err == nil && !os.SameFile(used, other) {
		d.notes.add(beside, "not read, because Ansible doesn't use it here. To take it over, name it in ANSIBLE_CONFIG")
	}

	return AnsibleConfig{values}
}

func dumpAnsibleConfig(ctx context.Context, args ...string) (all []dumped, err error) {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	output, err := exec.CommandContext(ctx, "ansible-config", append([]string{"dump", "--only-changed", "--format", "json"}, args...)...).Output()
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(output, &all)
	return all, err
}
