package offsite

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/coreos/go-systemd/v22/unit"
)

// This file reads the installed systemd unit of alsbot. It reads the files, because `systemctl show` doesn't say which file contains a
// setting, and needs D-Bus for users other than root.

// unitFolders are the folders that systemd searches for units. A file overrides those with its name in the earlier folders.
var unitFolders = []string{"/lib/systemd/system", "/usr/lib/systemd/system", "/usr/local/lib/systemd/system", "/run/systemd/system",
	"/etc/systemd/system"}

// service is the section [Service] of the unit and its drop-ins.
type service struct {
	settings   map[string][]word
	unreadable []string // unreadable lists the files that couldn't be read.
}

// word is a part of a setting's value.
type word struct {
	text    string
	file    string // file is the unit file or drop-in that contains the word.
	isAlone bool   // isAlone is true if the file sets nothing else.
}

// path returns the word without the prefixes "-" and "+" that systemd allows before a path.
func (w word) path() string { return strings.TrimLeft(w.text, "-+") }

// wordForm matches one word of a setting's value. Quoted parts may contain blanks.
var wordForm = regexp.MustCompile(`(?:"[^"]*"|'[^']*'|[^\s\\])+`)

// readService reads alsbot's unit and its drop-ins from some folders, in the order in which systemd applies them. The settings are
// empty if no unit is installed.
func readService(folders []string) service {
	files := map[string]string{} // by their paths within the folder
	for _, folder := range folders {
		for _, pattern := range []string{"/alsbot.service", "/alsbot.service.d/*.conf"} {
			matches, _ := filepath.Glob(folder + pattern) // The patterns are valid.
			for _, file := range matches {
				files[strings.TrimPrefix(file, folder)] = file
			}
		}
	}

	s := service{settings: map[string][]word{}}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := s.read(files[name]); err != nil {
			s.unreadable = append(s.unreadable, files[name])
		}
	}

	return s
}

// read adds the settings of one unit file or drop-in. If the file has a syntax error, it still adds the settings that could be parsed.
func (s service) read(file string) error {
	content, err := os.ReadFile(file)
	if err != nil {
		return err
	}

	options, parseErr := unit.DeserializeOptions(bytes.NewReader(content))
	unquote := strings.NewReplacer(`"`, "", "'", "").Replace
	for _, option := range options {
		if option.Section != "Service" {
			continue
		}

		words := wordForm.FindAllString(option.Value, -1)
		if len(words) == 0 { // An empty value resets a setting.
			delete(s.settings, option.Name)
		}
		isAlone := len(options) == 1 && len(words) == 1
		for _, text := range words {
			s.settings[option.Name] = append(s.settings[option.Name], word{text: unquote(text), file: file, isAlone: isAlone})
		}
	}

	return parseErr
}

// choice returns the value of a setting that takes one value, of which the last one counts. It returns "" if the setting is absent,
// and for all spellings of "no".
func (s service) choice(name string) string {
	words := s.settings[name]
	if len(words) == 0 {
		return ""
	}

	value := words[len(words)-1].text
	if slices.Contains([]string{"no", "false", "off", "0"}, value) {
		return ""
	}
	return value
}

// paths returns the paths of a setting, which are relative to base. Of SOURCE:DESTINATION, it returns the destination.
func (s service) paths(name, base string) (paths []string) {
	for _, w := range s.settings[name] {
		parts := strings.Split(w.path(), ":")
		path := parts[0]
		if len(parts) > 1 {
			path = parts[1]
		}
		paths = append(paths, filepath.Join(base, path))
	}
	return paths
}

// uses reports whether the command line of the service names this config file.
func (s service) uses(configFile string) bool {
	realConfig, _ := resolve(configFile)
	for _, arg := range s.settings["ExecStart"] {
		named, _ := resolve(filepath.Join("/", strings.TrimPrefix(arg.text, "--config=")))
		if named == realConfig {
			return true
		}
	}
	return false
}

func (s service) isStrict() bool { return s.choice("ProtectSystem") == "strict" }

// sandbox returns where the service's settings let it write.
func (s service) sandbox() sandbox {
	box := sandbox{
		readOnly: s.paths("ReadOnlyPaths", "/"),
		writable: slices.Concat(s.paths("ReadWritePaths", "/"), s.paths("StateDirectory", "/var/lib"), s.paths("RuntimeDirectory", "/run")),
		bound:    s.paths("BindPaths", "/"),
	}

	switch s.choice("ProtectSystem") {
	case "":
	case "strict":
		box.readOnly = append(box.readOnly, "/")
	case "full":
		box.readOnly = append(box.readOnly, systemTrees...)
	default:
		box.readOnly = append(box.readOnly, "/usr", "/boot", "/efi")
	}

	switch s.choice("ProtectHome") {
	case "":
	case "read-only":
		box.readOnly = append(box.readOnly, homeTrees...)
	default:
		box.private = append(box.private, homeTrees...)
	}

	if s.choice("PrivateTmp") != "" {
		box.private = append(box.private, temporaryTrees...)
	}
	return box
}
