package scene

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"alsbot/sim/node"
)

// FleetSize is how many hosts @fleet has, and DeadHost is the one that is switched off.
const (
	FleetSize = 40
	DeadHost  = "app17"
)

// AddFleet starts the cluster @fleet and adds it to the config, which a bot reads at its next start. The cluster shares the channel
// of @web, and a quarter of its hosts may be out of service at once.
func (s *Scene) AddFleet() (err error) {
	if s.Fleet != nil {
		return nil
	}
	var specs []node.Spec
	for i := range FleetSize {
		specs = append(specs, node.Spec{IP: fmt.Sprintf("app%02d", i+1)})
	}
	if s.Fleet, err = node.Start(node.Options{Dir: filepath.Join(s.Dir, "fleet"), Hosts: true, Nodes: specs}); err != nil {
		return err
	}
	if err := s.Fleet.Fault("down@"+DeadHost, "yes"); err != nil {
		return err
	}
	config, err := os.ReadFile(s.Config)
	if err != nil {
		return fmt.Errorf("reading the scene's config: %w", err)
	}
	const web = "  - name: web\n"
	entry := hostsConfig("fleet", "app", s.Fleet, Web)
	entry += "      max_unavailable: 25%\n    reads: channel\n"
	if s.WebStaging != nil {
		entry += "    approvals: " + Web + "\n"
	}
	if err := os.WriteFile(s.Config, []byte(strings.Replace(string(config), web, entry+web, 1)), 0o600); err != nil {
		return fmt.Errorf("writing the scene's config: %w", err)
	}
	return nil
}
