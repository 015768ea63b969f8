package baseline

import (
	"strings"
)

// This file has the part that is about forwarding, without which the published ports of containers and the clients of a VPN are cut off.

// forwardingSettings lists the kernel's settings that network.sh prints.
var forwardingSettings = []string{"net.ipv4.ip_forward", "net.ipv6.conf.all.forwarding"}

// readForwarding reads lines "SETTING VALUE". A setting that the kernel lacks has no value.
func (obs *Observation) readForwarding(output sections) {
	obs.forwards = map[string]bool{}
	for _, line := range output["forwarding"] {
		if setting, value, _ := strings.Cut(line, " "); value != "" {
			obs.forwards[setting] = value != "0"
		}
	}
}

// takeForwarding records which of the kernel's settings of IP forwarding are on.
func (b *Baseline) takeForwarding(obs Observation, _ Rules) {
	for _, setting := range forwardingSettings {
		if obs.forwards[setting] {
			b.Forwarding = append(b.Forwarding, setting)
		}
	}
}

// compareForwarding returns a loss for each setting of IP forwarding that was on, and is now known to be off.
func (b Baseline) compareForwarding(obs Observation, _ Patterns) (losses []Loss) {
	for _, setting := range b.Forwarding {
		if isOn, isRead := obs.forwards[setting]; isRead && !isOn {
			losses = append(losses, Loss{Kind: ForwardingOff, Name: setting})
		}
	}

	return losses
}
