package ownhost

import (
	"os/exec"
	"slices"
	"testing"
)

func TestAVolumeAndAPartitionShareTheirDisk(t *testing.T) {
	t.Chdir(t.TempDir())
	const sysfs = "mkdir -p sda/sda1 sda/sda2 sdb dm-0/slaves; touch sda/sda1/partition sda/sda2/partition; ln -s ../../sda/sda2 dm-0/slaves/"
	if err := exec.Command("sh", "-ec", sysfs).Run(); err != nil {
		t.Fatal(err)
	}
	for device, want := range map[string]bool{"dm-0": true, "sda/sda1": true, "sdb": false, "0:45": false} {
		if disks := wholeDisks(device); slices.Contains(disks, "sda") != want {
			t.Errorf("%s is on %q", device, disks)
		}
	}
}
