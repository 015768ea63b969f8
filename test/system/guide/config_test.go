//go:build full

package guide

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"alsbot/sim/faraway"
)

var (
	yamlBlock = regexp.MustCompile("(?s)```yaml\n(.*?)```")
	cronLine  = regexp.MustCompile(`cron: "(\d+) \d+ \* \* (\*|\w+)"`)
)

// filledIn returns a piece of config with the team's own tokens and IDs, and with times that don't come during the test.
func (m *team) filledIn(config string) string {
	config = strings.NewReplacer("C0OPS", channel, "S0OPS", operators, "S0LEADS", approvers, "U0ANN", ann,
		"Thu 03:00-06:00", faraway.Weekday()+" 00:00-24:00", // The weekly schedule has to stay within its window.
		"xapp-example", appToken, "xoxb-example", fmt.Sprintf("%s, api_url: %q", botToken, m.slack.APIURL())).Replace(config)
	return cronLine.ReplaceAllStringFunc(config, func(line string) string {
		fields := cronLine.FindStringSubmatch(line)
		day := fields[2]
		if day != "*" {
			day = faraway.Weekday()
		}
		return fmt.Sprintf(`cron: "%s %d * * %s"`, fields[1], faraway.Hour(), day)
	})
}

// configOfReadme returns the README's config as the team has filled it in.
func (m *team) configOfReadme() string {
	config := yamlBlock.FindStringSubmatch(read(m.t, "README.md"))[1]
	return m.filledIn(strings.ReplaceAll(config, "age1…", m.machine.Run("age-keygen -y /etc/alsbot/backup.key")))
}

// adoptConfig gives the config that setup has written the zone of the guide's examples, and times that don't come during the test.
func (m *team) adoptConfig() {
	written := m.machine.Run("cat /etc/alsbot/config.yaml")
	m.config = m.filledIn(strings.ReplaceAll(written, zoneOfDay, "Europe/Berlin"))
	m.awaitService()
	m.must(m.addToConfig("{}"))
}

func (m *team) writeConfig(config string) {
	m.machine.Run(`echo "$1" >/etc/alsbot/config.yaml`, config)
}

// addToConfig reloads alsbot with the team's config and the keys of an example. alsbot must find no fault with them.
func (m *team) addToConfig(keys string) error {
	if keys == "" && !m.hasAddedKeys {
		return nil
	}
	m.hasAddedKeys = keys != ""
	var config, added map[string]any
	m.must(yaml.Unmarshal([]byte(m.config), &config))
	m.must(yaml.Unmarshal([]byte(m.filledIn(keys)), &added))
	text, err := yaml.Marshal(merged(config, added))
	m.must(err)
	m.writeConfig(string(text))
	opened := m.slack.Opened()
	output, err := m.run("", "sudo -u alsbot alsbot check && sudo alsbot reload")
	if err != nil {
		return err
	}
	m.await("alsbot to connect again", func() bool { return m.slack.Opened() > opened })
	m.awaitService()
	if strings.Contains("\n"+output, "\nwarn") {
		return fmt.Errorf("%w. alsbot check prints:\n%s", errDiffers, output)
	}
	return nil
}

// merged lays a value of YAML over another. The elements of two lists belong together if they have the same name.
func merged(base, added any) any {
	switch added := added.(type) {
	case map[string]any:
		if keys, isMap := base.(map[string]any); isMap {
			for key, value := range added {
				keys[key] = merged(keys[key], value)
			}
			return keys
		}
	case []any:
		if list, isList := base.([]any); isList && nameOf(added[0]) != nil {
			for _, element := range added {
				if i := slices.IndexFunc(list, func(e any) bool { return nameOf(e) == nameOf(element) }); i >= 0 {
					list[i] = merged(list[i], element)
				} else {
					list = append(list, element)
				}
			}
			return list
		}
	}
	return added
}

func nameOf(element any) any {
	keys, _ := element.(map[string]any) // Any other element has no name.
	return keys["name"]
}
