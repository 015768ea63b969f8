package configured

import (
	"alsbot/internal/config"
	"alsbot/internal/model"
)

// SelfReboot returns where the config key os.reboot_self applies in a cluster. That key allows alsbot to reboot the machine on which
// alsbot itself runs. A machine that is in several clusters needs the key in each of them, and is otherwise listed as an exception.
func SelfReboot(cfg *config.Config, c config.Cluster) model.SelfReboot {
	if !c.OS.RebootSelf {
		return model.SelfReboot{}
	}

	setting := model.SelfReboot{IsSet: true}
	machines := cfg.Machines()
	for _, host := range machines.Of(c.Name) {
		for _, name := range machines.Names(host.ID) {
			other, _ := cfg.Cluster(name.Cluster)
			if other.OS.RebootSelf {
				continue
			}

			// Two ALS clusters with the same core have all their nodes in common, so the key applies to no node.
			if !c.IsHosts() && !other.IsHosts() {
				return model.SelfReboot{}
			}
			setting.Except = append(setting.Except, host.Node)
		}
	}

	return setting
}
