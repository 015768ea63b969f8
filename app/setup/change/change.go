// Package change turns the wishes of one call of `alsbot setup` into edits of the service's config.
//
// The config is the only truth about earlier answers. The first call edits a skeleton in the same way as a later call edits the file.
// Each step reads the config as alsbot loads it, with its defaults and variables, and writes only what differs from its wish. So the
// same wishes change nothing a second time.
package change

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"alsbot/app/setup/firstconfig"
	"alsbot/app/setup/yamledit"
	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/jobs"
)

// Present is the installation before a change.
type Present struct {
	// Text is the config, or "" if there is none yet. IsEdited is true if it has somebody's work.
	Text     string
	IsEdited bool
	// Variables has the names of the variables that override keys of the config.
	Variables []string
	// NamedPaths has the entries that --paths has added.
	NamedPaths []string
	// Key is the SSH key for a cluster that has none yet. Identity is the service's age identity, or "".
	Key, Identity string
	// ResticPassword is the content of setup's file for that password, or "".
	ResticPassword string
	// Load reads a text as the service would read its config.
	Load func(text string) (*config.Config, error)
	// IsOwn reports whether a target is the alsbot host.
	IsOwn func(executor.Target) bool
}

// Result is the installation after a change.
type Result struct {
	Text        string
	Old, Config *config.Config // Old is nil for the first config.
	// Secrets has the content of the files that the new config needs.
	Secrets    map[string]string
	NamedPaths []string
	// Leaving has the hosts that leave the config.
	Leaving []Leaver
	// Rotations has the SSH keys that get a successor.
	Rotations []Rotation
	// Notes has whole sentences about effects that the changed lines don't show.
	Notes []string
	// Proposed names the data that gets a source, and Left has a sentence for each thing that doesn't.
	Proposed, Left []string
	// Mergeable names the sources of the wished hosts that a root or a stack would have.
	Mergeable []string
	// Trees has the sources of files on the wished hosts.
	Trees []Tree
}

const (
	heading = `# Written by "alsbot setup". You may edit this file: setup changes only the lines that it shows you.`

	noApprovals = "    # Without Slack, nobody could approve."

	skeleton = heading + `
# config.example.yaml has all settings. To apply a change: sudo alsbot reload
approval: {effects: []}` + noApprovals + `
admin: {socket: ` + firstconfig.SocketFile + `}
store:
  path: ` + firstconfig.StoreFile + `
defaults:
  identity_file: %s
  known_hosts: ` + firstconfig.KnownHostsFile + `
clusters:
schedules:
`
)

var formerHeading = regexp.MustCompile(`^# Written by "alsbot setup", which leaves this file alone once you edit it\.`)

// editor is one change while it is made.
type editor struct {
	Options
	Result
	present Present
	doc     *yamledit.Document
	// loaded is the text that Config was read from.
	loaded string
	// added has the names of the clusters that are new, and servers the wished servers by the names that the config has for them.
	added   []string
	servers map[string]Server
	// kept has the exclusions of each host's merged sources.
	kept map[string][]string
}

var at = yamledit.At

// Apply returns the installation that some wishes make of the present one. It writes no file of the service.
func Apply(p Present, w Options) (Result, error) {
	e := &editor{Options: w, present: p, servers: map[string]Server{}, kept: map[string][]string{}}
	e.Result = Result{Config: &config.Config{}, Secrets: map[string]string{}, NamedPaths: p.NamedPaths}
	var err error
	if p.Text != "" {
		if e.Old, err = p.Load(p.Text); err != nil {
			return Result{}, fmt.Errorf("%w\nCorrect that first, or move the config away to begin anew", err)
		}
		e.Config = e.Old
		e.loaded = p.Text
	}

	if e.doc, err = yamledit.Parse(cmp.Or(p.Text, fmt.Sprintf(skeleton, p.Key))); err != nil {
		return Result{}, fmt.Errorf("setup can't edit %s: %w", firstconfig.ConfigFile, err)
	}

	for _, step := range []func() error{e.addServers, e.moveStaging, e.removeHosts, e.setZone, e.setCopies, e.addSources, e.addSchedules,
		e.setSlack, e.setPatching, e.setAll, e.setMail, e.setPing, e.setEncryption, e.replaceKeys} {
		err = step()
		if err == nil {
			err = e.reload()
		}
		if err != nil {
			break
		}
	}

	if err == nil {
		err = e.check()
	}
	if err := cmp.Or(e.overridden(), e.byHand(), err); err != nil {
		return Result{}, err
	}

	if len(e.doc.Made) > 0 {
		e.doc.Reword(formerHeading, heading)
	}

	e.Text = e.doc.String()
	e.noteLeft()
	return e.Result, nil
}

// reload makes Config follow the edits so far.
func (e *editor) reload() error {
	if e.doc.String() == e.loaded {
		return nil
	}
	cfg, err := e.present.Load(e.doc.String())
	if err != nil {
		return e.unfit(err)
	}
	e.Config = cfg
	e.loaded = e.doc.String()
	return nil
}

func (e *editor) unfit(err error) error {
	if e.Old == nil {
		return fmt.Errorf("the answers give no valid config:\n%w", err)
	}
	return fmt.Errorf("the config would have a mistake after this change:\n%w\nChange those settings by hand first", err)
}

// check refuses a config with a broken schedule that the old config didn't have.
func (e *editor) check() error {
	var err error
	before, now := brokenIn(e.Old), brokenIn(e.Config)
	for _, name := range slices.Sorted(maps.Keys(now)) {
		if before[name] == "" {
			err = errors.Join(err, fmt.Errorf("the schedule %s: %s", name, now[name]))
		}
	}
	if err != nil {
		return e.unfit(err)
	}

	return nil
}

// brokenIn returns the mistake of each schedule that wouldn't run.
func brokenIn(cfg *config.Config) map[string]string {
	mistakes := map[string]string{}
	if cfg == nil {
		return mistakes
	}

	for _, b := range cfg.Broken {
		mistakes[b.Name] = b.Text
	}

	for _, p := range jobs.CheckCommands(cfg) {
		var i int
		if _, err := fmt.Sscanf(p.Path, "schedules[%d]", &i); err == nil {
			mistakes[cfg.Schedules[i].Name] = p.Text
		}
	}

	return mistakes
}

// byHand returns the edits that couldn't be made safely, as an error.
func (e *editor) byHand() error {
	if len(e.doc.Refused) == 0 {
		return nil
	}

	lines := []string{"setup can't make this change safely in " + firstconfig.ConfigFile + ", as happens inside a YAML anchor. " +
		"Make it by hand, or write the anchor out. Then run this again."}
	verbs := map[yamledit.Action]string{yamledit.Set: "Set ", yamledit.Append: "Add to ", yamledit.Delete: "Remove "}
	for _, edit := range e.doc.Refused {
		lines = append(lines, verbs[edit.Action]+edit.Path.String())
		for _, value := range edit.Values {
			if edit.Action == yamledit.Append {
				value = "- " + strings.ReplaceAll(value, "\n", "\n  ")
			}
			lines = append(lines, "  "+strings.ReplaceAll(strings.TrimSpace(value), "\n", "\n  "))
		}
	}

	return errors.New(strings.Join(lines, "\n"))
}

var inVariable = strings.NewReplacer("[", "__", "]", "", ".", "__")

// overridden refuses an edit that a variable would undo, or would apply to another element.
func (e *editor) overridden() error {
	for _, edit := range slices.Concat(e.doc.Made, e.doc.Refused) {
		path := edit.Path
		if _, isElement := path[len(path)-1].(int); isElement && edit.Action == yamledit.Delete {
			path = path[:len(path)-1]
		}

		key := "ALSBOT_" + strings.ToUpper(inVariable.Replace(path.String())) + "__"
		for _, name := range e.present.Variables {
			if strings.HasPrefix(key, name+"__") || strings.HasPrefix(name+"__", key) && edit.Action != yamledit.Append {
				return fmt.Errorf("setup would change %s, but the variable %s sets that. Move its value from %s into the config first",
					path, name, firstconfig.EnvironmentFile)
			}
		}
	}

	return nil
}

// isCautious reports whether only what a flag or a new host asks for may change.
func (e *editor) isCautious() bool { return e.IsUnattended && e.present.IsEdited }

// secret puts a secret into a file of its own, so that the config can be shown.
func (e *editor) secret(path yamledit.Path, file, text string) {
	e.doc.Set(path, "file:"+file)
	e.Secrets[file] = text + "\n"
}

// pathOf returns the path of a cluster, with further keys.
func (e *editor) pathOf(cl config.Cluster, keys ...any) yamledit.Path {
	return at("clusters", slices.IndexFunc(e.Config.Clusters, func(other config.Cluster) bool { return other.Name == cl.Name })).To(keys...)
}

// ownList returns the path of a cluster's list. A cluster that inherits the list gets a copy first, so that others don't change with it.
func (e *editor) ownList(cl config.Cluster, keys ...any) yamledit.Path {
	path := e.pathOf(cl, keys...)
	if e.doc.Get(path) == nil {
		var inherited []string
		for _, element := range e.doc.List(at("defaults").To(keys...)) {
			inherited = append(inherited, yamledit.Value(element))
		}
		e.doc.Append(path, inherited...)
	}
	return path
}

// include adds the texts that a list lacks.
func (e *editor) include(path yamledit.Path, texts ...string) {
	for _, text := range texts {
		if !slices.Contains(e.doc.List(path), any(text)) {
			e.doc.Append(path, yamledit.Scalar(text))
		}
	}
}

// deleteWhere removes the texts of a list that meet a condition. The list may be written as a single value.
func (e *editor) deleteWhere(path yamledit.Path, isUnwanted func(string) bool) {
	if text := e.doc.Text(path); text != "" && isUnwanted(text) {
		e.doc.Delete(path)
	}
	list, _ := e.doc.Get(path).([]any)
	for i, element := range slices.Backward(list) {
		if text, isText := element.(string); isText && isUnwanted(text) {
			e.doc.Delete(path.To(i))
		}
	}
}

// deleteIfEmpty removes a map or a list that has no entry left.
func (e *editor) deleteIfEmpty(path yamledit.Path) {
	if value := yamledit.Value(e.doc.Get(path)); value == "{}" || value == "[]" {
		e.doc.Delete(path)
	}
}

// named returns the path of the element of a list that has a name, or nil.
func (e *editor) named(list, name string) yamledit.Path {
	for i := range e.doc.List(at(list)) {
		if e.doc.Text(at(list, i, "name")) == name {
			return at(list, i)
		}
	}
	return nil
}

// freeName returns the first of some names that no element of a list has, or else the last one with a number.
func (e *editor) freeName(list string, names ...string) string {
	for n := 2; ; n++ {
		if i := slices.IndexFunc(names, func(name string) bool { return e.named(list, name) == nil }); i >= 0 {
			return names[i]
		}
		names = append([]string{fmt.Sprint(names[len(names)-1], "-", n)}, names[len(names)-1])
	}
}
