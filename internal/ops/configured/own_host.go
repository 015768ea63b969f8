package configured

import (
	"alsbot/internal/config"
	"alsbot/internal/model"
)

// SelfReboot returns a cluster's os.reboot_self. A machine with several names needs the key in each of their clusters.
func SelfReboot(cfg *config.Config, c config.Cluster) (s model.SelfReboot) {
	if !c.OS.RebootSelf {
		return s
	}

	s.IsSet = true
	machines := cfg.Machines()
	for _, own := range machines.Of(c.Name) {
		for _, name := range machines.Names(own.ID) {
			switch other, _ := cfg.Cluster(name.Cluster); {
			case other.OS.RebootSelf:
			case !c.IsHosts() && !other.IsHosts(): // Two names for one core have all their nodes in common.
				return model.SelfReboot{}
			default:
				s.Except = append(s.Except, own.Node)
			}
		}
	}

	return s
}
