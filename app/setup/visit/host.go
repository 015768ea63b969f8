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

// This file contains the commands that setup runs on one host, with the person's login or the service's.

// Inspect fills server with what a plain host has: its data to back up, the sizes of that data and of the disks, and third parties' apt
// archives. It returns an error for a host that alsbot can't work with. terms is what the config already backs up and ignores there.
func Inspect(ctx context.Context, reader directread.Reader, server *change.Server, terms coverage.Terms) error {
	needs, err := reader.Needs(ctx, server.Name)
	switch {
	case err != nil:
		return err
	case !needs.HasAnswered:
		return fmt.Errorf("the login of %s runs no commands. Its shell has printed %q", server.User, needs.Output)
	case !needs.HasRoot:
		rule := shell.Quote(`"` + server.User + `" ALL=(ALL) NOPASSWD: ALL`)
		return fmt.Errorf("sudo is missing or asks %s for a password, which the service can't type. Run this there as root:\n  "+
			"(umask 337; echo %s >>/etc/sudoers.d/zz-alsbot)", server.User, rule)
	case !needs.HasApt:
		return errors.New("it has no apt, and setup is for Debian and Ubuntu. Leave this host out")
	}

	server.IsOwn = needs.IsOwn
	server.HasUnattended = needs.HasUnattended
	server.LacksZstd = !needs.HasZstd

	probes := hostbackup.SurveyProbes([]string{server.Name}, map[string]coverage.Terms{server.Name: terms})
	// After a failure, the survey says that it's incomplete.
	results, _ := reader.Probe(ctx, model.Cluster{Kind: model.HostsCluster}, probes)
	server.Data = hostbackup.ReadSurveys(results)[server.Name]

	paths := pathsToMeasure(server.Data, terms)
	scale, _, _ := reader.Read(ctx, nil, capacity.ScaleProbe(server.Name, paths)) // Without sizes, setup keeps the default directory.
	server.Scale = capacity.ReadScale(scale, paths)

	// If apt can't list its archives, setup only lacks the offer of --all.
	policy, _, _ := reader.Read(ctx, nil, model.Step{Node: server.Name, Argv: []string{"env", "LC_ALL=C", "apt-cache", "policy"}})
	server.Vendors = vendorsIn(string(policy))
	return nil
}

// pathsToMeasure returns the paths whose sizes setup needs, to see whether a host's backups fit on its disks. These are the data that the
// search of the host (survey) found on local disks, the paths that the config (terms) backs up, and the host's directory of backups.
func pathsToMeasure(survey coverage.Survey, terms coverage.Terms) []string {
	// Live contains the data directories of database servers.
	paths := slices.Clone(survey.Live)
	for _, item := range survey.Items {
		if item.Path != "" && !item.IsShare {
			paths = append(paths, item.Path)
		}
	}

	for _, s := range terms.Sources {
		paths = append(paths, s.Scope().Paths...)
	}

	if len(terms.Own) > 0 { // Own begins with the directory of backups.
		paths = append(paths, terms.Own[0])
	}
	return paths
}

var (
	// archiveLines matches the lines of `apt-cache policy` about one archive. Its groups are the release's fields and the site.
	archiveLines = regexp.MustCompile(`(?m)^ +release (.*)\n +origin (\S+)`)
	originField  = regexp.MustCompile(`(?:^|,)o=([^,]+)`)
	distribution = regexp.MustCompile(`^(Debian|Ubuntu|Raspbian)`)
)

// vendorsIn names the apt archives in the output of `apt-cache policy` that aren't the distribution's. An archive's name is its origin, or
// else its site.
func vendorsIn(policy string) (vendors []string) {
	for _, match := range archiveLines.FindAllStringSubmatch(policy, -1) {
		releaseFields, name := match[1], match[2]
		if origin := originField.FindStringSubmatch(releaseFields); origin != nil {
			name = origin[1]
		}
		if !distribution.MatchString(name) {
			vendors = append(vendors, printed.Printable(name, 60))
		}
	}
	return prose.Unique(vendors)
}

// Run runs a short command that is safe to repeat, and returns the end of its output. An exit status other than 0 is an error.
func Run(ctx context.Context, exec directread.Execer, t executor.Target, argv ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	var out tailBuffer
	status, err := exec.Exec(ctx, t, argv, &out)
	if err != nil {
		return out, err
	}
	if status != 0 {
		return out, fmt.Errorf("the command has ended with status %d%s", status, printed.LastLine(out))
	}
	return out, nil
}

// tailBuffer is a writer that keeps only the last 4 KiB of an output.
type tailBuffer []byte

func (t *tailBuffer) Write(p []byte) (int, error) {
	const keep = 4096
	combined := append(*t, p...)
	*t = bytes.Clone(combined[max(0, len(combined)-keep):])
	return len(p), nil
}

var authorizeScript = nodescript.Load("host/authorize.sh")

// Key is a public key of the service. Former is the key that it replaces, if any.
type Key struct{ Public, Former string }

// Authorize returns the command that adds the key to authorized_keys. The new line gets the options of the former key's line.
func (k Key) Authorize() []string { return authorizeScript.Command(k.Public, k.Former) }
