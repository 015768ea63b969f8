package opstest

import (
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// Cluster returns a cluster of four nodes: the core, a node with the filesystem and the databases (10.0.0.11), and two DEAs.
func Cluster() model.Cluster {
	return model.Cluster{
		Name: "prod", Kato: "kato", Generation: model.ALS11, Version: "3.4.2", Run: "k3v9t2",
		Asked:  time.Date(2026, 11, 23, 4, 0, 0, 0, time.FixedZone("", 3600)),
		Config: "/etc/alsbot/config.yaml", Socket: "/run/alsbot/alsbot.sock",
		Nodes: []kato.Node{
			{IP: "10.0.0.10", Roles: []string{"base", "controller", "primary", "router"}},
			{IP: "10.0.0.11", Roles: []string{"base", "filesystem", "mysql", "postgresql", "redis"}},
			{IP: "10.0.0.12", Roles: []string{"base", "dea"}},
			{IP: "10.0.0.13", Roles: []string{"base", "dea"}},
		},
	}
}

// ClusterWithAgent returns Cluster with a complete config for the monitoring agent, whose settings are in file.
func ClusterWithAgent(file string) model.Cluster {
	c := Cluster()
	c.Agent = model.Agent{
		Key: true, Package: "newrelic-sysmond", Install: []string{"get {package}"},
		Config: file, Start: "agent restart", Process: "nrsysmond",
	}
	return c
}

// ClusterWithBackups returns Cluster at noon of Today, with these archives, a directory for backups and a retention of one day.
func ClusterWithBackups(dir string, archives ...backups.Archive) model.Cluster {
	c := Cluster()
	c.Asked = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)
	c.BackupDir = dir
	c.Keep = backups.Keep{Daily: 1}
	c.History.Archives = archives
	return c
}
