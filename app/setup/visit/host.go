package visit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"alsbot/app/directread"
	"alsbot/app/setup/change"
	"alsbot/executor"
	"alsbot/internal/backup/capacity"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/model"
	"alsbot/internal/model/coverage"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// This file has the commands that setup runs on one host, with whichever login.

// Inspect finds out what a plain host has, and refuses one that alsbot can't work with. terms is what the config says of its data.
func Inspect(ctx context.Context, r directread.Reader, s *change.Server, terms coverage.Terms) error {
	has, err := r.Needs(ctx, s.Name)
	switch {
	case err != nil:
		return err
	case !has.HasAnswered:
		return fmt.Errorf("the login of %s runs no commands. Its shell has printed %q", s.User, has.Output)
	case !has.HasRoot:
		rule := shell.Quote(`"` + s.User + `" ALL=(ALL) NOPASSWD: ALL`)
		return fmt.Errorf("sudo is missing or asks %s for a password, which the service can't type. Run this there as root:\n  "+
			"(umask 337; echo %s >>/etc/sudoers.d/zz-alsbot)", s.User, rule)
	case !has.HasApt:
		return errors.New("it has no apt, and setup is for Debian and Ubuntu. Leave this host out")
	}

	s.IsOwn = has.IsOwn
	s.HasUnattended = has.HasUnattended
	probes := hostbackup.SurveyProbes([]string{s.Name}, map[string]coverage.Terms{s.Name: terms})
	results, _ := r.Probe(ctx, model.Cluster{Kind: model.HostsCluster}, probes) // A survey has its own doubt.
	s.Data = hostbackup.ReadSurveys(results)[s.Name]
	paths := slices.Clone(s.Data.Live)
	for _, item := range s.Data.Items {
		if item.Path != "" && !item.IsShare {
			paths = append(paths, item.Path)
		}
	}

	for _, one := range terms.Sources {
		paths = append(paths, one.Scope().Paths...)
	}

	if len(terms.Own) > 0 { // Own begins with the backup directory.
		paths = append(paths, terms.Own[0])
	}

	scale, _, _ := r.Read(ctx, nil, capacity.ScaleProbe(s.Name, paths)) // Without figures, setup keeps the default directory.
	s.Scale = capacity.ReadScale(scale, paths)
	// If apt can't list its archives, setup only lacks the offer of --all.
	policy, _, _ := r.Read(ctx, nil, model.Step{Node: s.Name, Argv: []string{"env", "LC_ALL=C", "apt-cache", "policy"}})
	s.Vendors = vendorsIn(string(policy))
	return nil
}

var (
	// archive matches the lines of `apt-cache policy` about one archive. Its groups are the release's fields and the site.
	archive      = regexp.MustCompile(`(?m)^ +release (.*)\n +origin (\S+)`)
	originField  = regexp.MustCompile(`(?:^|,)o=([^,]+)`)
	distribution = regexp.MustCompile(`^(Debian|Ubuntu|Raspbian)`)
)

// vendorsIn names the archives that aren't the distribution's.
func vendorsIn(policy string) (vendors []string) {
	for _, found := range archive.FindAllStringSubmatch(policy, -1) {
		name := found[2]
		if origin := originField.FindStringSubmatch(found[1]); origin != nil {
			name = origin[1]
		}
		if !distribution.MatchString(name) {
			vendors = append(vendors, printed.Printable(name, 60))
		}
	}
	return prose.Unique(vendors)
}

// Run runs a short command that may be repeated, and returns the end of its output.
func Run(ctx context.Context, exec directread.Execer, t executor.Target, argv ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	var out lastWrite
	status, err := exec.Exec(ctx, t, argv, &out)
	if err == nil && status != 0 {
		err = fmt.Errorf("the command has ended with status %d%s", status, printed.LastLine(out))
	}
	return out, err
}

// lastWrite keeps the end of an output.
type lastWrite []byte

func (l *lastWrite) Write(p []byte) (int, error) {
	const keep = 4096
	all := append(*l, p...)
	*l = bytes.Clone(all[max(0, len(all)-keep):])
	return len(p), nil
}

var authorizeScript = nodescript.Load("host/authorize.sh")

// Key is a public key of the service. Former is the key that it replaces, if any.
type Key struct{ Public, Former string }

// Authorize returns the command that lets the key log in. Its line gets the options of the former key's line.
func (k Key) Authorize() []string { return authorizeScript.Command(k.Public, k.Former) }
