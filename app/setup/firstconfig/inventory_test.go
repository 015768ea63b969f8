package firstconfig_test

import (
	"strings"
	"testing"

	"alsbot/app/setup/firstconfig"
)

func FuzzReadInventory(f *testing.F) {
	f.Add(`{"all": {"children": ["a"]}, "a": {"children": ["all", "a"], "hosts": ["web1"]}}`)
	f.Add(`{"all": {"children": ["a"]}, "a": {"hosts": ["-oProxyCommand=x", {"__ansible_unsafe": "web2"}]},
		"_meta": {"hostvars": {"web2": {"ansible_user": "-l", "ansible_port": 22, "ansible_host": {"__ansible_vault": "x"}}}}}`)
	f.Add(`{"all": {"children": [], "hosts": ["web1"], "vars": {"a": "{{a}}{{ a }}", "ansible_user": "{{a}}", "ansible_ssh_args": "-qo 'x"}}}`)
	f.Fuzz(func(t *testing.T, text string) {
		var draft firstconfig.Draft
		wanted, _ := draft.ReadInventory(strings.NewReader(text), firstconfig.AnsibleConfig{})
		for _, w := range wanted {
			if w.Host.Host == "" || strings.HasPrefix(w.Host.Host, "-") || strings.HasPrefix(w.User, "-") {
				t.Errorf("ssh would get %+v", w)
			}
		}
	})
}
