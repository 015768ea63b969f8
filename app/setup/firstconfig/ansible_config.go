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

// AnsibleConfig contains Ansible's settings, which apply to a host unless the inventory overrides them.
type AnsibleConfig struct {
	// values uses ansible-config's names: those of the ssh plugin in lower case, and the general ones in upper case.
	values variables
}

// dumpedSetting is one element of ansible-config's output: a setting, or the list of the ssh plugin's settings.
type dumpedSetting struct {
	Name  string          `json:"name"`
	Value text            `json:"value"`
	SSH   []dumpedSetting `json:"ssh"`
}

// AskAnsible returns the config that Ansible has in the current directory. It adds a note to the draft if ansible-config fails, or if an
// ansible.cfg that Ansible doesn't use lies beside the inventory file.
func (d *Draft) AskAnsible(ctx context.Context, inventory string) AnsibleConfig {
	values, err := readAnsibleSettings(ctx)
	if err != nil {
		why := "`ansible-config dump --format json` has failed" // Its error message could quote a password.
		if errors.Is(err, exec.ErrNotFound) {
			why = "ansible-config isn't installed"
		}
		d.notes.add("ansible.cfg and ANSIBLE_*", "not read, because "+why+". If they set a user, key, port or bastion, add that to the config")
		return AnsibleConfig{}
	}

	beside := filepath.Join(filepath.Dir(inventory), "ansible.cfg")
	used, _ := os.Stat(string(values["CONFIG_FILE"])) // Ansible may use no file at all.
	if other, err := os.Stat(beside); err == nil && !os.SameFile(used, other) {
		d.notes.add(beside, "not read, because Ansible doesn't use it here. To take it over, name it in ANSIBLE_CONFIG")
	}

	return AnsibleConfig{values}
}

// readAnsibleSettings returns the general settings and those of the ssh plugin that differ from Ansible's defaults.
func readAnsibleSettings(ctx context.Context) (variables, error) {
	general, err := dumpAnsibleConfig(ctx)
	if err != nil {
		return nil, err
	}
	ofSSH, err := dumpAnsibleConfig(ctx, "--type", "connection", "ssh")
	if err != nil {
		return nil, err
	}

	values := variables{}
	for _, entry := range slices.Concat(general, ofSSH) {
		for _, nested := range entry.SSH {
			values[nested.Name] = nested.Value
		}
		values[entry.Name] = entry.Value
	}
	return values, nil
}

// dumpAnsibleConfig runs `ansible-config dump` with further arguments, and returns the settings that differ from Ansible's defaults.
func dumpAnsibleConfig(ctx context.Context, moreArgs ...string) (changed []dumpedSetting, err error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()

	args := append([]string{"dump", "--only-changed", "--format", "json"}, moreArgs...)
	output, err := exec.CommandContext(ctx, "ansible-config", args...).Output()
	if err != nil {
		return nil, err
	}

	err = json.Unmarshal(output, &changed)
	return changed, err
}
