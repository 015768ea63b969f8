package node

import (
	"fmt"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"

	"alsbot/sim/postgres"
)

// guarded returns the commands that could patch or restart the machine on which the simulator runs, or reach its Docker. Every node
// has a simulated one of each, first on its PATH. The node's directory sbin has only these.
// On a plain host, the programs that could reach the real machine's PostgreSQL are guarded too.
func guarded(plain bool) []string {
	all := []string{"shutdown", "reboot", "poweroff", "halt", "systemctl", "sudo", "apt", "apt-get", "apt-mark", "dpkg",
		"docker", "docker-compose", "ctr"}
	if plain {
		return slices.Concat(all, postgres.Programs(), []string{"runuser"})
	}
	return all
}

const bootIDFile = "/proc/sys/kernel/random/boot_id"

// systemPaths are the beginnings of the paths that lead to a node's own files. The last three are the files by which a script
// knows that it runs in a container, as the simulator itself may.
var systemPaths = []string{bootIDFile, "/proc/locks", "/proc/ ", "/proc/net/", "/proc/sys/net/",
	"/boot/", dockerSocket, "/var/lib/containerd", "/var/snap/docker/", "/usr/share/doc/$",
	"/var/cache/alsbot/", "/var/lib/dpkg/", "/var/log/dpkg.log", "/var/run/reboot-required", "/var/run/alsbot-restarted",
	"/run/systemd/container", "/run/.containerenv", "/.dockerenv"}

// systemDirs are like systemPaths, but no letter or digit may follow them.
var systemDirs = []string{"/run/systemd/system", "/srv/shop", "/var/backups/alsbot", "/mnt"}

// hostDirs are the further systemDirs of a plain host, in which backups and restores work.
var hostDirs = []string{"/etc", "/var/www", "/var/tmp", "/var/backups", "/var/lib/postgresql", "/var/log/postgresql", "/usr/lib/postgresql",
	StacksDir}

// confine rewrites a command before it runs on the server's node. Absolute paths of guarded commands, a PATH that begins with a
// directory of the real machine, systemPaths, systemDirs and `cd -P /` then lead to the node's own.
func (s *server) confine(command string) string {
	// No word begins with a slash in these paths: Docker's directory as seen from the root and as the default of a variable, and a stack's
	// folder in a URL's query and in an archive.
	command = strings.NewReplacer(" var/lib/docker/", " "+s.place+"/var/lib/docker/", ":-/var/lib/docker", ":-"+s.place+"/var/lib/docker",
		url.QueryEscape(StacksDir), url.QueryEscape(s.place+StacksDir),
		"="+StacksDir[1:], "="+s.place[1:]+StacksDir).Replace(command)
	command = restoredLink.ReplaceAllStringFunc(command, s.confineLink)

	return rewritePaths(command, func(before, path string) (insert string, skip int) {
		for _, dir := range []string{"/bin/", "/sbin/", "/usr/bin/", "/usr/sbin/"} {
			if name, found := strings.CutPrefix(path, dir); found && beginsWithWord(name, guarded(s.plain)) {
				return s.place + "/sbin/", len(dir)
			}
		}
		if setsSearchPath(before) {
			insert = s.place + "/sbin:"
		}
		if s.owns(path) || strings.HasSuffix(before, "cd -P ") && strings.HasPrefix(path, "/ ") {
			insert += s.place
		}
		return insert, 0
	})
}

// restoredLink matches the argument by which a restore makes a link, up to the link's target.
var restoredLink = regexp.MustCompile(`\blink=%2F[^:\s]*`)

// confineLink keeps a restored link off the real machine. To a backup, each rewritten path looks like a link into the node's directory.
func (s *server) confineLink(argument string) string {
	path, err := url.QueryUnescape(strings.TrimPrefix(argument, "link="))
	if err != nil || !s.owns(path) {
		return argument
	}

	return "link=" + url.QueryEscape(s.root+path)
}

// owns reports whether a text begins with a path that stands for one of the node's own files.
func (s *server) owns(path string) bool {
	switch {
	case strings.HasPrefix(path, "/etc/"): // The tool sh maps these paths, because it also maps them back in the output.
		return false
	case s.plain && beginsWithWord(path, hostDirs):
		// The simulator's own files may be below /var/tmp, and their paths are already real.
		parts := strings.SplitAfter(s.root, "/")
		return !strings.HasPrefix(path, strings.Join(parts[:min(len(parts), 4)], ""))
	}
	return beginsWith(path, systemPaths) || beginsWithWord(path, systemDirs)
}

// confinedPerl returns the arguments for the real perl. A program that would connect to Docker's socket gets daemonSocket.
// A program that reads the table of mounts finds a disk at StacksDir, because a restore works at the top of a stack's disk.
func (t *tool) confinedPerl() []string {
	args := slices.Clone(t.args)
	for i, arg := range args {
		if strings.Contains(arg, "use IO::Socket::UNIX") {
			args[i] += "\n" + daemonSocket
		}
		if strings.Contains(arg, "my %filesystem;") && hasDocker(t.root) {
			args[i] += "\n; $filesystem{q(" + t.root + StacksDir + `)} = "ext4";`
		}
	}
	return args
}

// setsSearchPath reports whether a text ends where the value of PATH begins, with or without a quotation mark.
func setsSearchPath(text string) bool {
	return slices.ContainsFunc([]string{`PATH=`, `PATH="`, `PATH='`, `PATH='\''`, `PATH=\0047`}, func(assignment string) bool {
		before, found := strings.CutSuffix(text, assignment)
		return found && endsBeforeWord(before)
	})
}

// openPlace gives the server a path of its node's directory that needs no quotes in a script. The name of a test's directory
// can have brackets.
func (s *server) openPlace() (err error) {
	if s.place = s.root; strings.Trim(s.root, pathLetters) == "" {
		return nil
	}
	if s.placeFile, err = os.Open(s.root); err == nil {
		s.place = fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), s.placeFile.Fd())
	}
	return err
}
