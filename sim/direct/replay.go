package direct

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"alsbot/internal/machine/ownhost"
	"alsbot/internal/patch/apt"
	"alsbot/sim/node"
)

// aptScripts are the scripts that ReplayApt applies to. Each of them starts dozens of processes.
var aptScripts = []string{"apt-read", "apt-install", "apt-restart", "apt-changelog", "apt-search", "apt-modules",
	"reboot-needed"}

// lookScripts are replayed too. They always ask systemd about all services.
var lookScripts = []string{"alsbot-services", "alsbot-foresee", glance}

// glance is the script with which alsbot checks each host every few minutes, also while other commands run there.
const glance = "alsbot-glance"

// aptFiles are the files of a node that decide what those scripts do, or that they change.
var aptFiles = append([]string{"/var/lib/dpkg/packages.json", "/var/run/reboot-required", "/var/run/reboot-required.pkgs",
	"/etc/os-release", "/var/run/alsbot-restarted", "/etc/apt/preferences.d/00-alsbot-undone.pref", "/etc/apt/preferences",
	"/etc/apt/apt.conf.d/20auto-upgrades", "/var/log/dpkg.log"}, node.ProcessFiles()...)

// harmlessToApt are the faults that no command of those scripts reads.
var harmlessToApt = []string{"down", "boot", "unhealthy", "fatal"}

// recordings has a recording for each script and each state in which it has run, for all clusters of the process.
var recordings sync.Map

// recording is what a script has printed, and the aptFiles that it has left. A missing file is nil.
type recording struct {
	output []byte
	files  [][]byte
	kept   map[string][]byte // kept has the files that a download has put into its set, by their paths on the node.
}

// ReplayApt makes each script of the os commands run only once for each state of a node's packages. Later calls get the
// output and the effect of the first. They aren't listed by Did, and they report the first call's age of the package lists.
// The same holds for the scripts that check a host's services and disks.
// It is for tests that run very many such commands, and that change packages only through SetPackages and faults.
func (c *Cluster) ReplayApt() { c.replays.Store(true) }

// do runs a command, or replays it.
func (c *Cluster) do(ctx context.Context, cmd node.Command) int {
	if !c.replays.Load() || len(cmd.Argv) < 4 || cmd.Argv[0] != "sh" || !slices.Contains(slices.Concat(aptScripts, lookScripts), cmd.Argv[3]) {
		return c.Do(ctx, cmd)
	}
	if slices.Contains(lookScripts, cmd.Argv[3]) && c.HasDocker(cmd.Node) { // The list of containers has the time.
		return c.Do(ctx, cmd)
	}
	select {
	case <-time.After(cmd.Takes):
		cmd.Takes = 0
	case <-ctx.Done():
		return 128 + int(syscall.SIGTERM)
	}
	status, err := c.replay(ctx, cmd)
	if err != nil {
		_, _ = fmt.Fprintln(cmd.Out, err) // The status tells a reader that fails.
		return 255
	}
	return status
}

// inputs returns a digest of all that decides what a script does, and the contents of the node's aptFiles.
func (c *Cluster) inputs(cmd node.Command) (key string, files [][]byte, err error) {
	files, err = c.readAptFiles(cmd.Node)
	if err != nil {
		return "", nil, err
	}
	state, err := c.SharedState()
	if err != nil {
		return "", nil, err
	}
	faults := map[string]string{}
	for name, value := range state.Faults {
		base, ip, one := strings.Cut(name, "@")
		harmless := slices.Contains(harmlessToApt, base) && (base != "unhealthy" || !c.asksSystemd(cmd))
		if !harmless && (!one || ip == cmd.Node) {
			faults[name] = value
		}
	}
	if cmd.Argv[3] == "apt-changelog" { // A changelog's dates count back from the present.
		faults["now"] = time.Now().Format(time.DateTime)
	}
	id, err := c.BootID(cmd.Node)
	if err != nil {
		return "", nil, err
	}
	if cmd.Argv[3] == glance || ownhost.Has(id) { // alsbot knows its own host by the ID in an answer, so no other node shares those.
		faults["boot ID"] = id
	}
	machine := state.Nodes[cmd.Node]
	text := fmt.Appendln(nil, strings.Join(cmd.Argv, "\x00"), cmd.User, faults, machine.Sudo, machine.DiskFree)
	for _, content := range files {
		text = append(fmt.Appendln(text, content != nil, len(content)), content...)
	}
	for _, point := range slices.Sorted(maps.Keys(machine.Mounts)) {
		text = fmt.Appendln(text, point, *machine.Mounts[point])
	}
	for _, sign := range []string{"/run/systemd/system", "/run/docker.sock"} {
		_, missing := os.Stat(c.Path(cmd.Node, sign))
		text = fmt.Appendln(text, missing == nil)
	}
	digest := sha256.Sum256(text)
	return string(digest[:]), files, nil
}

func (c *Cluster) replay(ctx context.Context, cmd node.Command) (status int, err error) {
	key, before, err := c.inputs(cmd)
	if err != nil {
		return 0, err
	}
	stored, _ := recordings.Load(key)
	if known, found := stored.(recording); found {
		_, _ = cmd.Out.Write(known.output) // A reader that fails has stopped the command.
		for name, content := range known.kept {
			err = errors.Join(err, replaceFile(c.Path(cmd.Node, name), content))
		}
		return 0, errors.Join(err, c.writeAptFiles(cmd.Node, before, known.files))
	}
	var output bytes.Buffer
	cmd.Out = io.MultiWriter(cmd.Out, &output)
	status = c.Do(ctx, cmd)
	keyAfter, after, err := c.inputs(cmd)
	if cmd.Argv[3] == glance && keyAfter != key {
		// Either another command has changed the node meanwhile, or a service keeps crashing and the output has the time.
		return status, err
	}
	kept, unread := c.readKeptFiles(cmd)
	if err = errors.Join(err, unread); err == nil && status == 0 && ctx.Err() == nil {
		recordings.Store(key, recording{output.Bytes(), after, kept})
	}
	return status, err
}

// readKeptFiles returns the files in the set of a download that keeps the old packages.
func (c *Cluster) readKeptFiles(cmd node.Command) (files map[string][]byte, err error) {
	set, _ := apt.KeptBy(cmd.Argv)
	if set == "" {
		return nil, nil
	}
	dir := "/var/cache/alsbot/kept/" + set + "/"
	entries, _ := os.ReadDir(c.Path(cmd.Node, dir)) // Without room, there is no such directory.
	files = map[string][]byte{}
	for _, entry := range entries {
		content, unread := os.ReadFile(c.Path(cmd.Node, dir+entry.Name()))
		files[dir+entry.Name()] = content
		err = errors.Join(err, unread)
	}
	return files, err
}

func replaceFile(path string, content []byte) error {
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path+".new", content, 0o644), os.Rename(path+".new", path))
}

// asksSystemd reports whether a script would ask systemd about a service, whose answer the fault unhealthy changes.
func (c *Cluster) asksSystemd(cmd node.Command) bool {
	ip := cmd.Node
	old, err := c.OldCode(ip)
	_, missing := os.Stat(c.Path(ip, "/var/run/alsbot-restarted"))
	return err != nil || len(old) > 0 || missing == nil || slices.Contains(lookScripts, cmd.Argv[3])
}

func (c *Cluster) readAptFiles(ip string) (files [][]byte, err error) {
	for _, name := range aptFiles {
		content, err := os.ReadFile(c.Path(ip, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		files = append(files, content)
	}
	return files, nil
}

// writeAptFiles writes the files that differ, and removes those that are gone.
func (c *Cluster) writeAptFiles(ip string, before, after [][]byte) error {
	for i, name := range aptFiles {
		if bytes.Equal(before[i], after[i]) && (before[i] == nil) == (after[i] == nil) {
			continue
		}
		path := c.Path(ip, name)
		err := replaceFile(path, after[i])
		if err == nil && after[i] == nil {
			err = os.Remove(path)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
