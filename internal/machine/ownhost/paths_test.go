package ownhost

import (
	"testing"

	"github.com/prometheus/procfs"
)

func TestAFileOfAContainerIsFoundOnItsHost(t *testing.T) {
	mounts := []*procfs.MountInfo{
		{MountPoint: "/", Root: "/"},
		{MountPoint: "/etc/alsbot", Root: "/srv/bot/conf"},
		{MountPoint: "/etc/alsbot/key", Root: "/home/ann/.ssh/id"},
		{MountPoint: "/data", Root: "/"},
	}
	for file, want := range map[string]string{
		"/etc/alsbot/config.yaml": "/srv/bot/conf/config.yaml",
		"/etc/alsbot/key":         "/home/ann/.ssh/id",
		"/etc/alsbot2/key":        "/etc/alsbot2/key",
		"/data/alsbot.db":         "/data/alsbot.db",
	} {
		if got := sourceOf(file, mounts); got != want {
			t.Errorf("%s is at %s, and not at %s", file, got, want)
		}
	}
}
