package setup

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"os"
	"slices"
	"strings"

	"alsbot/app/setup/change"
	"alsbot/app/setup/dialog"
	"alsbot/app/setup/service"
	"alsbot/internal/config"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// This file offers restic for large directory trees, and has the hosts prepared for restic.

// resticVariable is the environment variable with the password of a repository that exists already.
const resticVariable = "RESTIC_PASSWORD"

// askRestic applies --restic. Without that flag, it asks for a restic repository if some directory trees are too large for a full archive
// each night. Trees that restic already backs up (the incremental ones) don't count. If nobody can be asked, it prints a warning.
func (s *Setup) askRestic(ctx context.Context) error {
	var largeTrees []change.Tree
	var names []string
	for _, tree := range s.preview.Trees {
		if tree.IsLarge && !tree.IsIncremental {
			largeTrees = append(largeTrees, tree)
			names = append(names, tree.String())
		}
	}

	if s.Restic != "" {
		return flagError("restic", s.applyResticFlag(ctx, largeTrees))
	}
	if len(largeTrees) == 0 {
		return nil
	}

	q := dialog.Question{Prompt: "Which repository should restic use?", Default: none,
		About: "A full archive each night is too much for these files:\n- " + strings.Join(names, "\n- ") +
			"\nrestic stores only what has changed, and needs no room on the host. Name a place that the host reaches, such as " +
			"/mnt/nas/restic/{HOST}, sftp:USER@SERVER:restic/{HOST} or s3:https://SERVER/BUCKET/{HOST}."}
	if i := slices.IndexFunc(s.preview.Config.Hosts, usesRestic); i >= 0 {
		q.About += " Other files go to " + repositoryOf(s.preview.Config.Hosts[i]) + ", and a cluster has only one address."
	}

	err := s.Ask(ctx, q, func(answer string) error { return s.useRestic(ctx, answer, largeTrees) })
	if err != nil {
		return err
	}

	if s.options.Restic == nil && !s.Asks() {
		s.Say("Warning: " + prose.UpToThree(names) + " " + prose.IsOrAre(len(names)) + " too large for a full archive each night. " +
			"To use restic instead, add --restic ADDRESS.")
	}
	return nil
}

// applyResticFlag has the large directory trees backed up to the repository that --restic names. If no tree is large and no host uses
// restic yet, it chooses the largest tree, because the person asked for restic.
func (s *Setup) applyResticFlag(ctx context.Context, largeTrees []change.Tree) error {
	if isNone(s.Restic) {
		return nil
	}

	isInUse := slices.ContainsFunc(s.preview.Config.Hosts, usesRestic)
	if len(largeTrees) > 0 || isInUse {
		return s.useRestic(ctx, s.Restic, largeTrees)
	}

	if len(s.preview.Trees) == 0 {
		return errors.New("no host has files for it. Name a tree, such as --paths web1:/data/photos")
	}
	largest := slices.MaxFunc(s.preview.Trees, func(a, b change.Tree) int { return cmp.Compare(a.Bytes, b.Bytes) })
	return s.useRestic(ctx, s.Restic, []change.Tree{largest})
}

// useRestic puts a repository, and the trees that go there, into the options. The password comes from RESTIC_PASSWORD, or is random.
// The address "none" changes nothing.
func (s *Setup) useRestic(ctx context.Context, address string, trees []change.Tree) error {
	if isNone(address) {
		return nil
	}

	password := os.Getenv(resticVariable)
	restic := change.Restic{Repository: address, Password: cmp.Or(password, rand.Text()), IsChosen: password != "", Trees: trees}

	// The keys in the person's environment may allow far more than one bucket, so no host gets those.
	if strings.HasPrefix(address, "s3:") && s.Asks() {
		s.Say("The hosts get the key for this bucket, so it should allow nothing else. To keep the present key, or for an instance role, " +
			"leave it empty.")
		var bucket change.Bucket
		if err := s.askBucketKeys(ctx, &bucket, "Access key for restic", "Secret key for restic"); err != nil {
			return err
		}
		if bucket.AccessKey != "" {
			restic.Env = map[string]string{"AWS_ACCESS_KEY_ID": bucket.AccessKey, "AWS_SECRET_ACCESS_KEY": bucket.SecretKey}
		}
	}

	return s.tryOptions(ctx, func(o *change.Options) { o.Restic = &restic })
}

func usesRestic(h change.Host) bool { return repositoryOf(h) != "" }

// repositoryOf returns the address of the restic repository for a host's incremental sources, or "" if the host has no such source.
func repositoryOf(h change.Host) string {
	for _, src := range h.Terms.Sources {
		if src.Incremental {
			return src.Repository
		}
	}
	return ""
}

// hasNewPassword reports whether this call gives the service a random password for restic, which the person doesn't know yet.
func (s *Setup) hasNewPassword() bool {
	return s.preview.SetsResticPassword && os.Getenv(resticVariable) == ""
}

// resticHosts returns the hosts on which setup installs restic (Install), and those on which it also creates the repository (Create).
//
// It only creates a repository that the person has just named, or that of a host that is new in the config. Any other missing repository
// is lost or unreachable. The other hosts with restic only get the installation, and only if setup has just inspected them.
func (s *Setup) resticHosts() (hosts service.ResticHosts) {
	for _, h := range s.preview.Config.Hosts {
		if !usesRestic(h) {
			continue
		}

		_, isKnown := s.present().Host(h.Server)
		isRepositoryNamed := s.options.Restic != nil && repositoryOf(h) == source.WithoutLogin(s.options.Restic.Repository)
		isHostNamed := slices.ContainsFunc(s.options.Servers, func(server change.Server) bool { return server.ID() == h.ID() })
		switch {
		case isRepositoryNamed, !isKnown:
			hosts.Create = append(hosts.Create, h.Name)
		case isHostNamed:
			hosts.Install = append(hosts.Install, h.Name)
		}
	}

	return hosts
}

// prepareRestic installs restic and creates the repositories. A failure on a host is shown, but is no error, so that the other data still
// gets its backup. `alsbot check` then reports the repository.
func (s *Setup) prepareRestic(ctx context.Context) error {
	hosts := s.resticHosts()
	if len(hosts.Create)+len(hosts.Install) == 0 {
		return nil
	}

	s.Show("\nPreparing restic on " + prose.List(slices.Concat(hosts.Create, hosts.Install)) + ".")
	failures, err := service.PrepareRestic.Run(ctx, hosts)
	if err != nil || len(failures) == 0 {
		return err
	}

	if s.options.Restic != nil {
		retry := "alsbot setup --restic '" + s.options.Restic.Repository + "'"
		if hasSecret := config.MaskURLs(retry) != retry; hasSecret {
			retry = "alsbot setup --restic ADDRESS, with the same address"
		}
		failures = append(failures, "Then run: "+retry)
	}

	s.Say(failures...)
	return nil
}
