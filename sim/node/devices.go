package node

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Device is a volume of a node that isn't its own disk.
type Device struct {
	Size int64  `json:"size"`           // bytes
	Type string `json:"type,omitempty"` // of its filesystem; "" if it has none
	Data bool   `json:"data,omitempty"` // it isn't empty, though it has no filesystem
}

// AddDevice attaches a volume to a node, such as /dev/vdf.
func (c *Cluster) AddDevice(ip, name string, d Device) error {
	return c.disk.update(func(s *State) {
		if s.Nodes[ip].Devices == nil {
			s.Nodes[ip].Devices = map[string]*Device{}
		}
		s.Nodes[ip].Devices[name] = &d
	})
}

// uuid is the same for a device each time.
func uuid(name string) string {
	return fmt.Sprintf("4f1c9a52-%04x-4d0e-9c1b-0242ac120002", []byte(filepath.Base(name) + "x")[2:4])
}

// device returns the device that the last argument but n names.
func (t *tool) device(n int) (string, *Device) {
	if len(t.args) <= n {
		return "", nil
	}
	name := t.args[len(t.args)-1-n]
	return name, t.machine().Devices[name]
}

func (t *tool) lsblk() int {
	name, d := t.device(0)
	if d == nil {
		return t.fail(32, "lsblk: %s: not a block device", name)
	}
	if slices.Contains(t.args, "MOUNTPOINT") {
		for _, point := range t.machine().points() {
			if at, m := t.machine().on(point); m.Device == name {
				fmt.Println(at)
			}
		}
		return 0
	}
	if slices.Contains(t.args, "SIZE") {
		fmt.Println(d.Size)
		return 0
	}
	fmt.Println(filepath.Base(name))
	return 0
}

func (t *tool) blkid() int {
	name, d := t.device(0)
	if d == nil || !t.mayMount() || d.Type == "" { // the real one says no more either
		return 2
	}
	switch {
	case slices.Contains(t.args, "TYPE"):
		fmt.Println(d.Type)
	case slices.Contains(t.args, "UUID"):
		fmt.Println(uuid(name))
	default:
		return 2
	}
	return 0
}

// cmp compares a device with itself, or with zeros. Files go to the host's cmp.
func (t *tool) cmp() int {
	name, d := t.device(1)
	switch {
	case !strings.HasPrefix(name, "/dev/"):
		cmd := exec.CommandContext(context.Background(), "/usr/bin/cmp", t.args...)
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
		if err := cmd.Run(); cmd.ProcessState == nil {
			return t.fail(2, "cmp: %s", err)
		}
		return cmd.ProcessState.ExitCode()
	case d == nil:
		return t.fail(2, "cmp: %s: No such file or directory", name)
	case !t.mayMount():
		return t.fail(2, "cmp: %s: Permission denied", name)
	case t.args[len(t.args)-1] == "/dev/zero" && (d.Type != "" || d.Data):
		return 1
	}
	return 0
}

// wholeDisk matches the disks before which mke2fs 1.42 asks: IDE and SCSI disks, but not their partitions.
var wholeDisk = regexp.MustCompile(`^/dev/[hs]d[a-z]+$`)

// mkfs behaves as mke2fs 1.42 does: -F skips the question, but doesn't format a mounted device.
func (t *tool) mkfs() int {
	name, d := t.device(0)
	if d == nil || !t.mayMount() {
		return t.fail(1, "mkfs.ext4: Permission denied while trying to determine filesystem size")
	}
	if wholeDisk.MatchString(name) && !slices.Contains(t.args, "-F") {
		fmt.Printf("%s is entire device, not just one partition!\nProceed anyway? (y,n) ", name)
		if answer, _ := bufio.NewReader(os.Stdin).ReadString('\n'); !strings.HasPrefix(answer, "y") {
			return 1
		}
	}
	for _, m := range t.machine().Mounts {
		if m.Device == name {
			return t.fail(1, "%s is mounted; will not make a filesystem here!", name)
		}
	}
	err := t.disk.update(func(s *State) { s.Nodes[t.node].Devices[name].Type = "ext4" })
	if err != nil {
		return t.fail(1, "mkfs.ext4: %s", err)
	}
	return 0
}

// attach mounts a device at a directory.
func (t *tool) attach(name, at string, options []string) int {
	d := t.machine().Devices[name]
	if info, err := os.Stat(at); err != nil || !info.IsDir() {
		return t.fail(32, "mount: mount point %s does not exist", at)
	}
	if d == nil || d.Type == "" || slices.Contains(options, bootOnly) {
		return t.fail(32, "mount: wrong fs type, bad option, bad superblock on %s", name)
	}
	err := t.disk.update(func(s *State) {
		s.Nodes[t.node].Mounts[at] = &Mount{Device: name, Type: d.Type, Options: strings.Join(append([]string{"rw"}, options...), ",")}
	})
	if err != nil {
		return t.fail(1, "mount: %s", err)
	}
	return 0
}
