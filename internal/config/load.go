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
	foreign     []string          // foreign has the variables that a container platform made.
	empty       []string          // empty has the empty variables, which change no value.
	referred    map[string]bool   // referred marks the secrets that come from files.
	secretFiles map[string]uint64 // secretFiles has the fingerprint of each secret's file, by absolute path.
	cleared     map[string]bool   // cleared marks the lists that are written as "", which inherit nothing from `defaults`.
	shared      *Cluster          // shared has the section `defaults`, if there is one.
	credentials string            // credentials is the directory for secret files with a relative name.
}

// Load reads the YAML file at path ("" means none), and overrides it with the
// variables of environ that begin with ALSBOT_. environ has the form of
// os.Environ(). Unless it can't read the file, Load goes on after a mistake
// and returns an *Error that lists all of them. If only schedules have mistakes,
// it returns a Config without those, which lists them as Broken. checks find the
// mistakes that only other packages can tell; they get a Config that may have others.
func Load(path string, environ []string, checks ...func(*Config) []Mistake) (*Config, error) {
	return load(path, environ, func(r *reader, c *Config) { r.apply(checks, c) })
}

// LoadWithoutSecrets is like Load but allows missing secrets: a supervisor may
// give them to the bot only.
func LoadWithoutSecrets(path string, environ []string, checks ...func(*Config) []Mistake) (*Config, error) {
	return load(path, environ, func(r *reader, c *Config) {
		r.forgiveMissing(c)
		r.apply(checks, c)
	})
}

func (r *reader) apply(checks []func(*Config) []Mistake, c *Config) {
	for _, check := range checks {
		for _, p := range check(c) {
			r.add(p.Path, "%s", p.Text)
		}
	}
}

// forgiveMissing removes the problems about missing secrets.
func (r *reader) forgiveMissing(c *Config) {
	forgive := func(key string, s Secret) {
		r.problems = slices.DeleteFunc(r.problems, func(p Mistake) bool { return s == "" && p.Path == key })
	}
	c.eachSecret(forgive)
	r.eachSharedSecret(forgive)
	for key := range r.referred { // A map has no entry for a secret whose file can't be read.
		if strings.Contains(key, ".restic.env.") {
			forgive(key, c.Secret(key))
		}
	}
}

// load reads, completes and checks the config. It calls more after its own checks, to add or remove problems.
func load(path string, environ []string, more func(*reader, *Config)) (*Config, error) {
	r := &reader{referred: map[string]bool{}, cleared: map[string]bool{}, secretFiles: map[string]uint64{}}
	r.report = &report{places: map[string]string{}, listed: map[[2]string]bool{}, entries: map[string]string{}}
	for _, v := range environ {
		if dir, ok := strings.CutPrefix(v, "CREDENTIALS_DIRECTORY="); ok {
			r.credentials = dir
		}
	}

	tree, err := r.file(path)
	if err != nil {
		return nil, err
	}

	r.places[""] = path
	r.applyEnv(tree, environ)
	r.procedureFiles(tree)
	shareErr := r.share(tree)
	c, err := decode(tree)
	err = cmp.Or(shareErr, err)
	if err == nil && path != "" {
		c.Path, err = filepath.Abs(path)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the configuration %s: %w", path, err)
	}

	r.spellOutHosts(c)
	r.slackKey = c.slackKey(tree)
	c.withoutSlack = r.slackKey == ""
	c.complete()
	r.completeSources(c)
	r.checkShared()
	r.check(c)
	c.expandGroups()
	more(r, c)
	r.explainProblems()
	err = r.err() // This also sorts the problems.
	outsideSchedules := func(p Mistake) bool { return !strings.HasPrefix(p.Path, "schedules[") }
	if slices.ContainsFunc(r.problems, outsideSchedules) {
		return nil, err
	}

	c.secretFiles = r.secretFiles
	for _, d := range r.warnings {
		c.warnf("%s", d)
	}

	c.warnSources(r, path)
	c.warnNoAgent(environ)
	c.warn()
	c.warnOnce(r.report)
	c.leaveOut(r.problems)
	c.loading = false
	return c, nil
}

// file reads the config file, if there is one. The error is for a file of which nothing can be used: every key
// would be reported as missing.
func (r *reader) file(path string) (map[string]any, error) {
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

	if root := r.document(path, raw); root != nil {
		r.places[""] = lineOf(path, root.Line)
		if tree, ok := r.node(path, "", root, reflect.TypeFor[Config]()).(map[string]any); ok {
			return tree, nil
		}
	}

	return map[string]any{}, r.err()
}

// leaveOut moves the schedules that have problems to Broken, and expands the others.
func (c *Config) leaveOut(problems []Mistake) {
	whole := c.Schedules[:0:0]
	for i, s := range c.Schedules {
		n := len(c.Broken)
		s.Name = cmp.Or(s.Name, fmt.Sprint("number ", i+1))
		for _, p := range problems {
			if within(p.Path, at("schedules", i)) {
				c.Broken = append(c.Broken, Broken{s, p})
			}
		}
		if len(c.Broken) == n {
			whole = append(whole, c.Expand(s)...)
		}
	}

	c.Schedules = whole
	c.scheduleIndex = map[string]int{}
	for i, s := range slices.Backward(whole) {
		c.scheduleIndex[s.Name] = i
	}
}

// complete fills in the defaults that depend on other keys. For example, windows and schedules get the zone of their cluster.
func (c *Config) complete() {
	files := []*string{&c.Store.Path, &c.Store.Output.URL, &c.Store.Etcd.CertFile, &c.Store.Etcd.KeyFile, &c.Store.Etcd.CAFile, &c.Admin.Socket}
	for i := range c.Clusters {
		files = append(files, &c.Clusters[i].IdentityFile, &c.Clusters[i].KnownHosts)
		for k := range c.Clusters[i].Bastions {
			files = append(files, &c.Clusters[i].Bastions[k].IdentityFile)
		}
		for k := range c.Clusters[i].Backup.Fetch {
			files = append(files, &c.Clusters[i].Backup.Fetch[k])
		}
	}

	for k := range c.Store.Snapshots.To {
		files = append(files, &c.Store.Snapshots.To[k])
	}

	for _, f := range files {
		*f = source.InHome(*f)
	}

	c.index = map[string]int{}
	for i := range c.Clusters {
		cl := &c.Clusters[i]
		c.index[cl.Name] = i
		cl.Via = cl.Bastions.String()
		cl.Approvals = cmp.Or(cl.Approvals, cl.Channel)
		zone, err := window.ParseZone(cl.Zone)
		for k := range cl.Windows {
			if err == nil {
				cl.Windows[k] = window.InZone(cl.Windows[k], zone)
			}
		}
	}

	c.machines = c.resolveMachines()
	c.loading = true
	c.completeProcedures()
	c.presentNames()

	for i := range c.Schedules {
		s := &c.Schedules[i]
		if _, isGroup := c.Group(s.Cluster); !isGroup { // Expand gives each member of a group its own zone.
			cl, _ := c.Cluster(s.Cluster)
			s.Timezone = cmp.Or(s.Timezone, cl.Zone, "UTC")
		}
	}
}

// presentNames replaces a cluster's former name by its present name, wherever the config refers to the cluster.
func (c *Config) presentNames() {
	present := func(name *string) {
		if cl, ok := c.Cluster(*name); ok {
			*name = cl.Name
		}
	}

	for i := range c.Schedules {
		present(&c.Schedules[i].Cluster)
	}

	for _, list := range c.clusterLists() {
		for i := range *list {
			present(&(*list)[i])
		}
	}

	for _, n := range c.Notices {
		for i := range n.OwnersOf {
			present(&n.OwnersOf[i])
		}
	}
}
