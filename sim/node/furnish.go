package node

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// furnish creates a node's directory: homes, kato, stand-ins for system
// commands, and the places for exports. A plain host has no kato.
func furnish(root, user string, plain bool) error {
	for _, dir := range []string{"home/bin", "home/helion/logs", "root", "bin", "sbin", "usr/bin", "mnt/nas", "tmp",
		"etc/init.d", "etc/apt/sources.list.d", "etc/kernel/postinst.d", "boot",
		"var/helion/services", "var/helion/droplets", "var/helion/containers"} {
		if err := os.MkdirAll(filepath.Join(root, dir), 0o755); err != nil {
			return err
		}
	}
	path := quote(filepath.Join(root, "usr/bin")) + `:"$PATH"` + "\nexport PATH\n"
	files := map[string]string{
		"home/.profile": `PATH="$HOME/bin":` + path,
		"root/.profile": "PATH=" + path,
	}
	for _, name := range append(slices.Collect(maps.Keys(tools())), "kato") {
		text, err := stand(name, root)
		if err != nil {
			return err
		}
		files["usr/bin/"+name] = text
	}
	maps.Copy(files, releaseFiles(plain))
	files["usr/bin/runuser"] = otherName
	for _, name := range guarded(plain) {
		files["sbin/"+name] = files["usr/bin/"+name]
	}
	if plain {
		for _, dir := range []string{"srv/shop", "var/tmp", "var/backups"} {
			if err := os.MkdirAll(filepath.Join(root, dir), 0o755); err != nil {
				return err
			}
		}
		// This is something to back up.
		files["srv/shop/index.html"] = "<h1>The shop on " + filepath.Base(root) + "</h1>\n"
	} else {
		files["home/bin/kato"] = files["usr/bin/kato"]
		for name := range databaseTools() {
			delete(files, "usr/bin/"+name)
		}
	}
	delete(files, "usr/bin/kato")
	// Only a script that names one of the node's own directories, or that may print those of stacks, needs more than a shell.
	files["usr/bin/sh"] = "#!/bin/sh\ncase ${3-}:$* in *" + strings.Join(ownPlaces(), "* | *") + "*) ;;\n" +
		scriptPrefix + "*) [ -S " + quote(root+dockerSocket) + " ] || exec /bin/sh \"$@\" ;;\n*) exec /bin/sh \"$@\" ;; esac\n" +
		strings.TrimPrefix(files["usr/bin/sh"], "#!/bin/sh\n")
	files["bin/sh"] = loginShell
	files["usr/bin/ssh-keygen"] = quickKeygen
	files["usr/bin/setpriv"] = sameUser
	boot := bootScript(user)
	if _, err := os.Stat(filepath.Join(root, boot)); os.IsNotExist(err) {
		files[boot] = "#!/bin/bash\n# sets up containers\necho setting up\nexit 0\n"
	}
	if _, err := os.Stat(filepath.Join(root, "etc/fstab")); os.IsNotExist(err) {
		files["etc/fstab"] = "UUID=0a7b3c1e-0001-4d0e-9c1b-0242ac120002 / ext4 errors=remount-ro 0 1\n"
	}
	for name, text := range files {
		mode := os.FileMode(0o755)
		if filepath.Base(name) == ".profile" {
			mode = 0o644
		}
		if err := os.WriteFile(filepath.Join(root, name), []byte(text), mode); err != nil {
			return err
		}
	}
	return errors.Join(furnishProcesses(root, plain), firstBoot(root))
}

// loginShell is every user's shell. It reads the user's profile but not the
// host's /etc/profile, which is none of the node's and on Debian starts two
// programs at each login. It runs a plain -c itself, which saves a process.
const loginShell = `#!/bin/sh
[ "${1-}" != -l ] || { shift; . "$HOME/.profile"; }
[ "$#${1-}" = 2-c ] || exec /bin/sh "$@"
eval "set --; $2"
`

// sameUser stands in for setpriv. It skips the options, because all processes of a node have one user.
const sameUser = `#!/bin/sh
while [ "$1" != --no-new-privs ]; do shift || exit; done
shift
exec "$@"
`

// otherName stands in for runuser. It changes only the user's name, because all processes of a node have one user.
const otherName = `#!/bin/sh
[ "$1 $3" = '-u --' ] || { echo "runuser $*: a simulated node can't do that" >&2; exit 1; }
export USER="$2" LOGNAME="$2"
shift 3
exec "$@"
`

// quickKeygen makes a short RSA key for any that is asked for: one of 4096 bits takes seconds.
const quickKeygen = `#!/bin/sh
case $* in *'-t rsa'*) set -- "$@" -b 1024 ;; esac
exec /usr/bin/ssh-keygen "$@"
`

// furnishDate gives a node a date that tells the time of clockFile.
func furnishDate(root string) error {
	text := "#!/bin/sh\nread -r now <" + quote(filepath.Join(filepath.Dir(root), clockFile)) + "\nexec /bin/date -d \"@$now\" \"$@\"\n"
	return os.WriteFile(filepath.Join(root, "usr/bin/date"), []byte(text), 0o755)
}

// bootScript returns the script that turns a node's quotas on after a reboot.
// Stackato's has another name.
func bootScript(user string) string {
	if user == "stackato" {
		return "etc/init.d/setup_stackato_lxc"
	}
	return "etc/init.d/setup_helion_lxc"
}

// stand returns the wrapper script of a command that this program simulates, or
// the one that programEnv names.
func stand(name, root string) (string, error) {
	exe, err := program(), error(nil)
	if exe == "" {
		if !standsIn {
			return "", errors.New("node.Main isn't the first call of this program: see there")
		}
		exe, err = os.Executable()
	}
	if err != nil {
		return "", err
	}
	// With the race detector, a test binary would sleep one second at its exit. With one processor, it starts fewer threads.
	const text = "#!/bin/sh\nGORACE=atexit_sleep_ms=0 GOMAXPROCS=1 %s=%s %s=%s exec %s \"$@\"\n"
	return fmt.Sprintf(text, toolEnv, name, rootEnv, quote(root), quote(exe)), nil
}

// program returns what programEnv names, or "" if that is a build with other commands than this one has.
func program() string {
	path := os.Getenv(programEnv)
	if path == "" || !standsIn {
		return path
	}
	has, asked := toolsOfPrograms.Load(path)
	if !asked {
		ask := exec.CommandContext(context.Background(), path)
		ask.Env = []string{toolEnv + "=" + listTools}
		out, _ := ask.Output() // A program that fails has printed no list.
		has = string(out)
		toolsOfPrograms.Store(path, has)
	}
	if has != toolNames() {
		return ""
	}
	return path
}

// toolsOfPrograms holds what each program has printed for listTools, by its path.
var toolsOfPrograms sync.Map

// listTools is the value of toolEnv with which a program prints toolNames.
const listTools = "list"

func toolNames() string { return strings.Join(slices.Sorted(maps.Keys(tools())), " ") }

// quote returns a path as one shell word.
func quote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }

// hideKato removes kato, or restores it.
func hideKato(root string, hide bool) error {
	kato := filepath.Join(root, "home/bin/kato")
	hidden := filepath.Join(root, "home/helion/kato.gone")
	from, to := hidden, kato
	if hide {
		from, to = kato, hidden
	}
	if _, err := os.Stat(from); os.IsNotExist(err) {
		return nil
	}
	return os.Rename(from, to)
}
