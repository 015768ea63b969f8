package node

import (
	"fmt"
	"os"
	"regexp"
	"strings"
)

// guarded returns the commands that could patch or restart the machine on which the simulator runs. Every node has a simulated
// one of each, first on its PATH. The node's directory sbin has only these.
func guarded() []string {
	return []string{"shutdown", "reboot", "poweroff", "halt", "systemctl", "sudo", "apt", "apt-get", "apt-mark", "dpkg"}
}

const bootIDFile = "/proc/sys/kernel/random/boot_id"

// containerSigns matches the files by which a script knows that it runs in a container, as the simulator itself may.
const containerSigns = `/run/systemd/container|/run/\.containerenv|/\.dockerenv`

var (
	// beforeWord matches a text that a new word can follow. The executor may send quotes and line ends as octal escapes.
	beforeWord  = regexp.MustCompile(`(^|\\0[0-7]{3}|[^A-Za-z0-9._/})-])$`)
	guardedPath = regexp.MustCompile(`/(?:usr/)?s?bin/(` + strings.Join(guarded(), "|") + `)\b`)
	fixedSearch = regexp.MustCompile(`(PATH=(?:'\\''|["']|\\0047)?)/`)
	systemPath  = regexp.MustCompile(bootIDFile + `|/proc/(?:locks| |net/)|/boot/|/run/systemd/system\b|/run/docker\.sock|` + containerSigns +
		`|/usr/share/doc/\$|/srv/shop\b|/var/(?:backups/alsbot\b|cache/alsbot/|lib/dpkg/|run/reboot-required|run/alsbot-restarted)`)
	plainPath = regexp.MustCompile(`^[A-Za-z0-9._/-]+$`)
)

// confine rewrites a command before it runs on the node whose directory is place. Absolute paths of guarded commands, a PATH
// that begins with a directory of the real machine, the boot ID, the processes, the files of apt, the backups, /srv/shop
// and `cd -P /` then lead to the node's own.
func confine(place, command string) string {
	command = replaceAtWordStart(command, guardedPath, place+"/sbin/${1}")
	command = replaceAtWordStart(command, fixedSearch, "${1}"+place+"/sbin:/")
	command = strings.ReplaceAll(command, "cd -P / ", "cd -P "+place+"/ ")
	return replaceAtWordStart(command, systemPath, place+"${0}")
}

// replaceAtWordStart replaces the matches of a pattern that don't continue another word or path.
func replaceAtWordStart(command string, pattern *regexp.Regexp, by string) string {
	var done []byte
	from := 0
	for _, match := range pattern.FindAllStringSubmatchIndex(command, -1) {
		if beforeWord.MatchString(command[max(0, match[0]-len(`\0047`)):match[0]]) {
			done = pattern.ExpandString(append(done, command[from:match[0]]...), by, command, match)
			from = match[1]
		}
	}
	return string(done) + command[from:]
}

// openPlace gives the server a path of its node's directory that needs no quotes in a script. The name of a test's directory
// can have brackets.
func (s *server) openPlace() (err error) {
	if s.place = s.root; plainPath.MatchString(s.root) {
		return nil
	}
	if s.placeFile, err = os.Open(s.root); err == nil {
		s.place = fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), s.placeFile.Fd())
	}
	return err
}
