// Package change turns the options of one call of `alsbot setup` into edits of the service's config.
//
// The config is the only record of earlier answers. The first call edits a skeleton in the same way as a later call edits the file.
// Each step reads the config as alsbot loads it, with its defaults and variables, and writes only what differs from the options. So the
// same options change nothing a second time.
//
// The "requested" hosts are those in Options.Servers: the call names them, and has inspected their data.
package change

import (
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
	// Text is the config, or "" if there is none yet. IsEdited is true if somebody other than setup has changed the config.
	Text     string
	IsEdited bool
	// Variables contains the names of the environment variables that override keys of the config.
	Variables []string
	// NamedPaths contains the entries that --paths added.
	NamedPaths []string
	// Key is the SSH key for a cluster that has none yet. Identity is the service's age identity, or "".
	Key, Identity string
	// ResticPassword is the content of the file in which setup keeps restic's password, or "".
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
	// Secrets contains the text of each secret file that the new config needs, by its path.
	Secrets    map[string]string
	NamedPaths []string
	// Leaving contains the hosts that leave the config.
	Leaving []Leaver
	// Rotations contains the SSH keys that get replaced.
	Rotations []Rotation
	// Notes contains whole sentences about effects that the changed lines don't show.
	Notes []string
	// Proposed names the data that gets a source. Left contains a sentence for each piece of data that gets none.
	Proposed, Left []string
	// Mergeable names the sources of the requested hosts that one source for a whole directory or stack could replace.
	Mergeable []string
	// Trees contains the sources of files on the requested hosts, with their sizes.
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

// formerHeading matches the first line of a config that an older version of setup wrote.
var formerHeading = regexp.MustCompile(`^# Written by "alsbot setup", which leaves this file alone once you edit it\.`)

// editor holds the state of one change while Apply makes it.
type editor struct {
	Options
	Result
	present Present
	doc     *yamledit.Document
	// loadedText is the text that Config was read from.
	loadedText string
	// addedClusters contains the names of the clusters that are new.
	addedClusters []string
	// servers contains the requested plain hosts, by their names in the config.
	servers map[string]Server
	// keptExclusions contains the exclusions of the sources that were merged, by host.
	keptExclusions map[string][]string
}

var at = yamledit.At

// Apply returns the installation that results from applying the options to the present installation. It writes no file of the service.
func Apply(present Present, options Options) (Result, error) {
	e, err := newEditor(present, options)
	if err != nil {
		return Result{}, err
	}

	// An edit that is overridden or refused is reported first, because it may be the reason why the editing failed.
	editErr := e.edit()
	if err := e.checkOverrides(); err != nil {
		return Result{}, err
	}
	if err := e.checkRefusedEdits(); err != nil {
		return Result{}, err
	}
	if editErr != nil {
		return Result{}, editErr
	}

	// If setup changed anything, it also updates the first comment of a config from an older version.
	if len(e.doc.Made) > 0 {
		e.doc.Reword(formerHeading, heading)
	}

	e.Text = e.doc.String()
	e.noteDataWithoutSource()
	return e.Result, nil
}

// newEditor returns an editor for the present config, or for the skeleton if there is no config yet.
func newEditor(present Present, options Options) (e *editor, err error) {
	e = &editor{Options: options, present: present, servers: map[string]Server{}, keptExclusions: map[string][]string{}}
	e.Result = Result{Config: &config.Config{}, Secrets: map[string]string{}, NamedPaths: present.NamedPaths}

	text := present.Text
	if text == "" {
		text = fmt.Sprintf(skeleton, present.Key)
	} else {
		if e.Old, err = present.Load(text); err != nil {
			return nil, fmt.Errorf("%w\nCorrect that first, or move the config away to begin anew", err)
		}
		e.Config = e.Old
		e.loadedText = text
	}

	if e.doc, err = yamledit.Parse(text); err != nil {
		return nil, fmt.Errorf("setup can't edit %s: %w", firstconfig.ConfigFile, err)
	}
	return e, nil
}

// edit makes all edits that the options ask for, and checks that no schedule broke.
func (e *editor) edit() error {
	err := e.runSteps(e.addServers, e.moveStaging, e.removeHosts, e.setZone, e.setCopies, e.addSources, e.addSchedules,
		e.setSlack, e.setPatching, e.setAll, e.setStackUpdates, e.setMail, e.setPing, e.setEncryption, e.replaceKeys)
	if err != nil {
		return err
	}
	return e.checkSchedules()
}

// runSteps calls the steps in order, until one fails. It reloads Config after each step, so that the next step sees the edits.
func (e *editor) runSteps(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
		if err := e.reload(); err != nil {
			return err
		}
	}
	return nil
}

// reload loads the edited text into Config, if the text changed since the last load.
func (e *editor) reload() error {
	if e.doc.String() == e.loadedText {
		return nil
	}

	cfg, err := e.present.Load(e.doc.String())
	if err != nil {
		return e.invalidConfigError(err)
	}

	e.Config = cfg
	e.loadedText = e.doc.String()
	return nil
}

// invalidConfigError explains that the edited config has the mistake err.
func (e *editor) invalidConfigError(err error) error {
	if e.Old == nil {
		return fmt.Errorf("the answers give no valid config:\n%w", err)
	}
	return fmt.Errorf("the config would have a mistake after this change:\n%w\nChange those settings by hand first", err)
}

// checkSchedules returns an error that lists each schedule which is broken in the new config, and wasn't broken in the old one.
func (e *editor) checkSchedules() error {
	before, after := brokenSchedules(e.Old), brokenSchedules(e.Config)
	var mistakes []error
	for _, name := range slices.Sorted(maps.Keys(after)) {
		// The schedule had no mistake in the old config.
		if before[name] == "" {
			mistakes = append(mistakes, fmt.Errorf("the schedule %s: %s", name, after[name]))
		}
	}

	if len(mistakes) > 0 {
		return e.invalidConfigError(errors.Join(mistakes...))
	}
	return nil
}

// brokenSchedules returns the mistake of each schedule that wouldn't run, by the schedule's name. cfg may be nil.
func brokenSchedules(cfg *config.Config) map[string]string {
	mistakes := map[string]string{}
	if cfg == nil {
		return mistakes
	}

	for _, broken := range cfg.Broken {
		mistakes[broken.Name] = broken.Text
	}

	for _, problem := range jobs.CheckCommands(cfg) {
		var i int
		if _, err := fmt.Sscanf(problem.Path, "schedules[%d]", &i); err == nil {
			mistakes[cfg.Schedules[i].Name] = problem.Text
		}
	}

	return mistakes
}

// checkRefusedEdits returns an error that lists the edits which couldn't be made safely, so that the person can make them by hand.
func (e *editor) checkRefusedEdits() error {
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

// pathToVariable turns a path such as clusters[0].user into the form that the name of an environment variable has: clusters__0__user.
var pathToVariable = strings.NewReplacer("[", "__", "]", "", ".", "__")

// checkOverrides returns an error if an environment variable of the service overrides a key that setup has edited, or has tried to edit.
// For example, an edit of clusters[0].user would have no effect while ALSBOT_CLUSTERS__0__USER is set.
func (e *editor) checkOverrides() error {
	for _, edit := range slices.Concat(e.doc.Made, e.doc.Refused) {
		path := edit.Path
		// Deleting an element renumbers its list, so a variable for any element of the list would then apply to another one.
		if _, isElement := path[len(path)-1].(int); isElement && edit.Action == yamledit.Delete {
			path = path[:len(path)-1]
		}

		key := "ALSBOT_" + strings.ToUpper(pathToVariable.Replace(path.String())) + "__"
		for _, name := range e.present.Variables {
			setsKeyOrParent := strings.HasPrefix(key, name+"__")
			setsChild := strings.HasPrefix(name+"__", key) && edit.Action != yamledit.Append // Appending leaves the other elements alone.
			if setsKeyOrParent || setsChild {
				return fmt.Errorf("setup would change %s, but the variable %s sets that. Move its value from %s into the config first",
					path, name, firstconfig.EnvironmentFile)
			}
		}
	}

	return nil
}

// isCautious reports whether a config that somebody edited is changed without review, as with --yes. Then only what a flag or a new host
// asks for may change.
func (e *editor) isCautious() bool { return e.IsUnattended && e.present.IsEdited }

// setSecret makes the key at path point to a file, and notes text as that file's content. So the config itself can be shown.
func (e *editor) setSecret(path yamledit.Path, file, text string) {
	e.doc.Set(path, "file:"+file)
	e.Secrets[file] = text + "\n"
}

// pathOf returns the path of a cluster in the document, or of the given keys below the cluster.
func (e *editor) pathOf(cl config.Cluster, keys ...any) yamledit.Path {
	i := slices.IndexFunc(e.Config.Clusters, func(other config.Cluster) bool { return other.Name == cl.Name })
	return at("clusters", i).To(keys...)
}

// ownList returns the path of a list below a cluster, ready to be edited. If the cluster inherits the list from the defaults, it first gets
// its own copy, so that the other clusters don't change with it.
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

// addMissing appends to the list at path those texts that the list lacks.
func (e *editor) addMissing(path yamledit.Path, texts ...string) {
	for _, text := range texts {
		if !slices.Contains(e.doc.List(path), any(text)) {
			e.doc.Append(path, yamledit.Scalar(text))
		}
	}
}

// deleteWhere removes the unwanted texts from the list at path. The list may be written as a single value.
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

// pathByName returns the path of the element with the given name in a top-level list, such as "schedules". It returns nil if there is none.
func (e *editor) pathByName(list, name string) yamledit.Path {
	for i := range e.doc.List(at(list)) {
		if e.doc.Text(at(list, i, "name")) == name {
			return at(list, i)
		}
	}
	return nil
}

// freeName returns the first of the names that no element of a top-level list has. If all are taken, it adds a number to the last name.
func (e *editor) freeName(list string, names ...string) string {
	for _, name := range names {
		if e.pathByName(list, name) == nil {
			return name
		}
	}

	last := names[len(names)-1]
	for n := 2; ; n++ {
		numbered := fmt.Sprint(last, "-", n)
		if e.pathByName(list, numbered) == nil {
			return numbered
		}
	}
}
