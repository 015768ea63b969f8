package config

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"alsbot/internal/config/source"
	"alsbot/internal/config/window"
)

// reader turns files and variables into a tree of values.
type reader struct {
	*report
	platformVariables []string          // platformVariables names the variables that a container platform made.
	emptyVariables    []string          // emptyVariables names the empty variables, which change no value.
	isFromFile        map[string]bool   // isFromFile marks the paths of the secrets that come from files.
	secretFiles       map[string]uint64 // secretFiles contains the fingerprint of each secret's file, by absolute path.
	cleared           map[string]bool   // cleared marks the lists that are written as "", which inherit nothing from `defaults`.
	shared            *Cluster          // shared is the section `defaults`, if there is one.
	credentials       string            // credentials is the directory for secret files with a relative name.
}

// Load reads the YAML file at path ("" means none), and overrides it with the variables of environ that begin with ALSBOT_.
// environ has the form of os.Environ().
//
// Unless it can't read the file, Load continues after a mistake, and returns an *Error that lists all mistakes. If only schedules have
// mistakes, it returns a Config that lists those schedules in Broken instead of Schedules.
//
// checks find the mistakes that only other packages can detect. The Config that they get may have other mistakes.
func Load(path string, environ []string, checks ...func(*Config) []Mistake) (*Config, error) {
	return load(path, environ, func(r *reader, c *Config) { r.runChecks(checks, c) })
}

// LoadWithoutSecrets is like Load but allows missing secrets: a supervisor may
// give them to the bot only.
func LoadWithoutSecrets(path string, environ []string, checks ...func(*Config) []Mistake) (*Config, error) {
	return load(path, environ, func(r *reader, c *Config) {
		r.allowMissingSecrets(c)
		r.runChecks(checks, c)
	})
}

func (r *reader) runChecks(checks []func(*Config) []Mistake, c *Config) {
	for _, check := range checks {
		for _, mistake := range check(c) {
			r.add(mistake.Path, "%s", mistake.Text)
		}
	}
}

// allowMissingSecrets removes the mistakes that were reported for secrets without a value.
func (r *reader) allowMissingSecrets(c *Config) {
	allowIfMissing := func(key string, s Secret) {
		if s == "" {
			r.problems = slices.DeleteFunc(r.problems, func(m Mistake) bool { return m.Path == key })
		}
	}

	c.eachSecret(allowIfMissing)
	r.eachSharedSecret(allowIfMissing)

	// The map restic.env has no entry for a secret whose file can't be read, so eachSecret doesn't visit that secret.
	for key := range r.isFromFile {
		if strings.Contains(key, ".restic.env.") {
			allowIfMissing(key, c.Secret(key))
		}
	}
}

// load reads, completes and checks the config. It calls afterChecks after its own checks, to add or remove problems.
func load(path string, environ []string, afterChecks func(*reader, *Config)) (*Config, error) {
	r := newReader(environ)
	tree, err := r.readFile(path)
	if err != nil {
		return nil, err
	}

	r.places[""] = path
	r.applyEnv(tree, environ)
	r.readProcedureFiles(tree)
	c, err := r.decodeWithDefaults(tree, path)
	if err != nil {
		return nil, fmt.Errorf("reading the configuration %s: %w", path, err)
	}

	if !r.checkNumberOfHosts(c) {
		return nil, r.err()
	}

	r.completeAddresses(c)
	r.slackKey = c.slackKey(tree)
	c.withoutSlack = r.slackKey == ""
	c.complete()
	r.completeSources(c)

	r.checkShared()
	r.check(c)
	c.expandGroups()
	afterChecks(r, c)

	r.explainProblems()
	err = r.err() // This also sorts the problems.

	// A mistake in a schedule disables only that schedule. Any other mistake makes the whole config unusable.
	isOutsideSchedules := func(m Mistake) bool { return !strings.HasPrefix(m.Path, "schedules[") }
	if slices.ContainsFunc(r.problems, isOutsideSchedules) {
		return nil, err
	}

	c.secretFiles = r.secretFiles
	for _, warning := range r.warnings {
		c.warnf("%s", warning)
	}

	c.warnOfFilesAndVariables(r, path)
	c.warnNoAgent(environ)
	c.warnOfOddSettings()
	c.mergeInheritedWarnings(r.report)

	c.finishSchedules(r.problems)
	c.loading = false
	return c, nil
}

// newReader returns an empty reader. It takes the directory of systemd's credentials from environ.
func newReader(environ []string) *reader {
	r := &reader{isFromFile: map[string]bool{}, cleared: map[string]bool{}, secretFiles: map[string]uint64{}}
	r.report = &report{places: map[string]string{}, listed: map[[2]string]bool{}, entries: map[string]string{}}
	for _, variable := range environ {
		if dir, ok := strings.CutPrefix(variable, "CREDENTIALS_DIRECTORY="); ok {
			r.credentials = dir
		}
	}

	return r
}

// decodeWithDefaults copies the section `defaults` into the clusters of a tree of values, and decodes the tree. path is the config
// file, or "".
func (r *reader) decodeWithDefaults(tree map[string]any, path string) (*Config, error) {
	if err := r.moveDefaultsToClusters(tree); err != nil {
		return nil, err
	}

	c, err := decode(tree)
	if err != nil {
		return nil, err
	}

	if path != "" {
		c.Path, err = filepath.Abs(path)
		if err != nil {
			return nil, err
		}
	}
	return c, nil
}

// readFile reads the config file at path, if there is one, into a tree of values. It collects mistakes in r, and returns an error only
// if nothing of the file can be used, because every key would then be reported as missing.
func (r *reader) readFile(path string) (map[string]any, error) {
	if path == "" {
		return map[string]any{}, nil
	}

	raw, err := source.Read(path)
	if errors.Is(err, os.ErrNotExist) {
		err = fmt.Errorf("%w. To write one, run `alsbot init` with your hosts. Or name another file with --config", err)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the configuration: %w", err)
	}

	if root := r.parseDocument(path, raw); root != nil && r.checkAliases(path, root) {
		r.places[""] = lineOf(path, root.Line)
		if tree, ok := r.readNode(path, "", root, reflect.TypeFor[Config]()).(map[string]any); ok {
			return tree, nil
		}
	}

	return map[string]any{}, r.err()
}

// finishSchedules moves the schedules that have mistakes to Broken, so that only they don't run. It turns each schedule on a group into
// one for each cluster, and indexes the result by name.
func (c *Config) finishSchedules(problems []Mistake) {
	valid := c.Schedules[:0:0]
	for i, s := range c.Schedules {
		s.Name = cmp.Or(s.Name, fmt.Sprint("number ", i+1))

		isBroken := false
		for _, mistake := range problems {
			if within(mistake.Path, at("schedules", i)) {
				c.Broken = append(c.Broken, Broken{s, mistake})
				isBroken = true
			}
		}
		if !isBroken {
			valid = append(valid, c.Expand(s)...)
		}
	}

	c.Schedules = valid
	c.scheduleIndex = map[string]int{}
	for i, s := range slices.Backward(valid) { // The loop goes backward, so that the first schedule of each name wins.
		c.scheduleIndex[s.Name] = i
	}
}

// complete fills in the defaults that depend on other keys. For example, windows and schedules get the zone of their cluster.
func (c *Config) complete() {
	c.expandHomePaths()

	c.index = map[string]int{}
	for i := range c.Clusters {
		cl := &c.Clusters[i]
		c.index[cl.Name] = i
		cl.Via = cl.Bastions.String()
		cl.Approvals = cmp.Or(cl.Approvals, cl.Channel)

		zone, err := window.ParseZone(cl.Zone)
		if err != nil {
			continue // The checks report the zone.
		}
		for k := range cl.Windows {
			cl.Windows[k] = window.InZone(cl.Windows[k], zone)
		}
	}

	c.machines = c.resolveMachines()
	c.loading = true
	c.completeProcedures()
	c.replaceFormerNames()

	for i := range c.Schedules {
		s := &c.Schedules[i]
		if _, isGroup := c.Group(s.Cluster); !isGroup { // Expand gives each member of a group its own zone.
			cl, _ := c.Cluster(s.Cluster)
			s.Timezone = cmp.Or(s.Timezone, cl.Zone, "UTC")
		}
	}
}

// expandHomePaths replaces ~/ by the home directory in the keys that name files on the alsbot host.
func (c *Config) expandHomePaths() {
	etcd := &c.Store.Etcd
	files := []*string{&c.Store.Path, &c.Store.Output.URL, &etcd.CertFile, &etcd.KeyFile, &etcd.CAFile, &c.Admin.Socket}
	for i := range c.Clusters {
		cl := &c.Clusters[i]
		files = append(files, &cl.IdentityFile, &cl.KnownHosts)
		for k := range cl.Bastions {
			files = append(files, &cl.Bastions[k].IdentityFile)
		}
		for k := range cl.Backup.Fetch {
			files = append(files, &cl.Backup.Fetch[k])
		}
	}

	for k := range c.Store.Snapshots.To {
		files = append(files, &c.Store.Snapshots.To[k])
	}

	for _, file := range files {
		*file = source.InHome(*file)
	}
}

// replaceFormerNames replaces a cluster's former name by its present name, wherever the config refers to the cluster.
func (c *Config) replaceFormerNames() {
	replace := func(name *string) {
		if cl, ok := c.Cluster(*name); ok {
			*name = cl.Name
		}
	}

	for i := range c.Schedules {
		replace(&c.Schedules[i].Cluster)
	}

	for _, list := range c.clusterLists() {
		for i := range *list {
			replace(&(*list)[i])
		}
	}

	for _, n := range c.Notices {
		for i := range n.OwnersOf {
			replace(&n.OwnersOf[i])
		}
	}
}
