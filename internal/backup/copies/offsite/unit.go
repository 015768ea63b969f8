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

// This file reads the installed systemd unit of alsbot. It reads the files, because `systemctl show` doesn't say which file has a
// setting, and needs D-Bus for users other than root.

// unitFolders are where systemd looks for units. A file overrides those with its name in the earlier folders.
var unitFolders = []string{"/lib/systemd/system", "/usr/lib/systemd/system", "/usr/local/lib/systemd/system", "/run/systemd/system",
	"/etc/systemd/system"}

// service is the section [Service] of the unit and its drop-ins.
type service struct {
	settings map[string][]word
	unread   []string // unread has the files that couldn't be read.
}

// word is a part of a setting's value.
type word struct {
	text    string
	file    string
	isAlone bool // isAlone is true if the file sets nothing else.
}

func (w word) path() string { return strings.TrimLeft(w.text, "-+") }

var wordForm = regexp.MustCompile(`(?:"[^"]*"|'[^']*'|[^\s\\])+`)

func readService(folders []string) service {
	files := map[string]string{}
	for _, folder := range folders {
		for _, pattern := range []string{"/alsbot.service", "/alsbot.service.d/*.conf"} {
			found, _ := filepath.Glob(folder + pattern) // The patterns are valid.
			for _, file := range found {
				files[strings.TrimPrefix(file, folder)] = file
			}
		}
	}

	s := service{settings: map[string][]word{}}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := s.read(files[name]); err != nil {
			s.unread = append(s.unread, files[name])
		}
	}

	return s
}

func (s service) read(file string) error {
	content, err := os.ReadFile(file)
	if err != nil {
		return err
	}

	options, err := unit.DeserializeOptions(bytes.NewReader(content))
	unquote := strings.NewReplacer(`"`, "", "'", "").Replace
	for _, o := range options {
		if o.Section != "Service" {
			continue
		}
		words := wordForm.FindAllString(o.Value, -1)
		if len(words) == 0 { // An empty value resets a setting.
			delete(s.settings, o.Name)
		}
		for _, text := range words {
			s.settings[o.Name] = append(s.settings[o.Name], word{unquote(text), file, len(options) == 1 && len(words) == 1})
		}
	}

	return err
}

// choice returns a setting that has one value. It returns "" for all spellings of "no".
func (s service) choice(name string) string {
	words := s.settings[name]
	if len(words) == 0 || slices.Contains([]string{"no", "false", "off", "0"}, words[len(words)-1].text) {
		return ""
	}
	return words[len(words)-1].text
}

// paths returns the paths of a setting, which are relative to base. Of SOURCE:DESTINATION, it returns the destination.
func (s service) paths(name, base string) (paths []string) {
	for _, w := range s.settings[name] {
		parts := strings.Split(w.path(), ":")
		paths = append(paths, filepath.Join(base, parts[min(1, len(parts)-1)]))
	}
	return paths
}

// uses reports whether the service starts with a config file.
func (s service) uses(configFile string) bool {
	wanted, _ := resolve(configFile)
	return slices.ContainsFunc(s.settings["ExecStart"], func(w word) bool {
		named, _ := resolve(filepath.Join("/", strings.TrimPrefix(w.text, "--config=")))
		return named == wanted
	})
}

func (s service) isStrict() bool { return s.choice("ProtectSystem") == "strict" }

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
