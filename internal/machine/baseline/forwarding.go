package baseline

import (
	"strings"
)

// This file has the part that is about forwarding, without which the published ports of containers and the clients of a VPN are cut off.

// forwardingSettings has the kernel's settings that network.sh prints.
var forwardingSettings = []string{"net.ipv4.ip_forward", "net.ipv6.conf.all.forwarding"}

// readForwarding reads lines "SETTING VALUE". A setting that the kernel lacks has no value.
func (l *Observation) readForwarding(all sections) {
	l.forwards = map[string]bool{}
	for _, line := range all["forwarding"] {
		if setting, value, _ := strings.Cut(line, " "); value != "" {
			l.forwards[setting] = value != "0"
		}
	}
}

func (b *Baseline) takeForwarding(l Observation, _ Rules) {
	for _, setting := range forwardingSettings {
		if l.forwards[setting] {
			b.Forwarding = append(b.Forwarding, setting)
		}
	}
}

func (b Baseline) compareForwarding(l Observation, _ Patterns) (losses []Loss) {
	for _, setting := range b.Forwarding {
		if isOn, isRead := l.forwards[setting]; isRead && !isOn {
			losses = append(losses, Loss{Kind: ForwardingOff, Name: setting})
		}
	}

	return losses
}
