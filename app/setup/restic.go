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

// This file offers restic for large trees, and has the hosts prepared for it.

// ownPassword is the variable with the password of a repository that exists already.
const ownPassword = "RESTIC_PASSWORD"

func (s *Setup) askRestic(ctx context.Context) error {
	trees := s.preview.Trees
	large := slices.DeleteFunc(slices.Clone(trees), func(t change.Tree) bool { return !t.IsLarge || t.IsIncremental })
	if s.Restic != "" {
		isUsed := slices.ContainsFunc(s.preview.Config.Hosts, usesRestic)
		if len(large) == 0 && !isUsed && len(trees) > 0 { // The person wants restic for something.
			large = append(large, slices.MaxFunc(trees, func(a, b change.Tree) int { return cmp.Compare(a.Bytes, b.Bytes) }))
		}
		if len(large) == 0 && !isUsed && !isNone(s.Restic) {
			return flagError("restic", errors.New("no host has files for it. Name a tree, such as --paths web1:/data/photos"))
		}
		return flagError("restic", s.useRestic(ctx, s.Restic, large))
	}

	if len(large) == 0 {
		return nil
	}

	var names []string
	for _, t := range large {
		names = append(names, t.String())
	}

	q := dialog.Question{Prompt: "Which repository should restic use?", Default: none,
		About: "A full archive each night is too much for these files:\n- " + strings.Join(names, "\n- ") +
			"\nrestic stores only what has changed, and needs no room on the host. Name a place that the host reaches, such as " +
			"/mnt/nas/restic/{HOST}, sftp:USER@SERVER:restic/{HOST} or s3:https://SERVER/BUCKET/{HOST}."}
	if i := slices.IndexFunc(s.preview.Config.Hosts, usesRestic); i >= 0 {
		q.About += " Other files go to " + repositoryOf(s.preview.Config.Hosts[i]) + ", and a cluster has only one address."
	}

	err := s.Ask(ctx, q, func(answer string) error { return s.useRestic(ctx, answer, large) })
	if err == nil && s.options.Restic == nil && !s.Asks() {
		s.Say("Warning: " + prose.UpToThree(names) + " " + prose.IsOrAre(len(names)) + " too large for a full archive each night. " +
			"To use restic instead, add --restic ADDRESS.")
	}

	return err
}

func (s *Setup) useRestic(ctx context.Context, address string, trees []change.Tree) (err error) {
	if isNone(address) {
		return nil
	}

	wish := change.Restic{Repository: address, Password: cmp.Or(os.Getenv(ownPassword), rand.Text()), Trees: trees,
		IsChosen: os.Getenv(ownPassword) != ""}
	// The keys in the person's environment may allow far more than one bucket, so no host gets those.
	if strings.HasPrefix(address, "s3:") && s.Asks() {
		s.Say("The hosts get the key for this bucket, so it should allow nothing else. To keep the present key, or for an instance role, " +
			"leave it empty.")
		var b change.Bucket
		if b.AccessKey, err = s.Secret(ctx, "Access key for restic"); err == nil && b.AccessKey != "" {
			b.SecretKey, err = s.Secret(ctx, "Secret key for restic")
			wish.Env = map[string]string{"AWS_ACCESS_KEY_ID": b.AccessKey, "AWS_SECRET_ACCESS_KEY": b.SecretKey}
		}
		if err := cmp.Or(err, checkKeys(b)); err != nil {
			return err
		}
	}

	return s.tryOptions(ctx, func(w *change.Options) { w.Restic = &wish })
}

func usesRestic(h change.Host) bool { return repositoryOf(h) != "" }

// repositoryOf returns the address for a host's incremental sources, or "".
func repositoryOf(h change.Host) string {
	for _, one := range h.Terms.Sources {
		if one.Incremental {
			return one.Repository
		}
	}
	return ""
}

// hasNewPassword reports whether setup has made up the password of a repository.
func (s *Setup) hasNewPassword() bool {
	return s.preview.SetsResticPassword && os.Getenv(ownPassword) == ""
}

// resticHosts returns the hosts that get restic. A repository is only created on a person's word, or for a new host: one that is absent
// otherwise is lost or out of reach.
func (s *Setup) resticHosts() (hosts service.ResticHosts) {
	for _, h := range s.preview.Config.Hosts {
		_, isKnown := s.present().Host(h.Server)
		switch isNamed := slices.ContainsFunc(s.options.Servers, func(server change.Server) bool { return server.ID() == h.ID() }); {
		case !usesRestic(h):
		case s.options.Restic != nil && repositoryOf(h) == source.WithoutLogin(s.options.Restic.Repository), !isKnown:
			hosts.Create = append(hosts.Create, h.Name)
		case isNamed:
			hosts.Install = append(hosts.Install, h.Name)
		}
	}

	return hosts
}

// prepareRestic goes on after a failure, so that the other data gets its backup. The check then names the repository.
func (s *Setup) prepareRestic(ctx context.Context) error {
	hosts := s.resticHosts()
	if len(hosts.Create)+len(hosts.Install) == 0 {
		return nil
	}

	s.Show("\nPreparing restic on " + prose.List(slices.Concat(hosts.Create, hosts.Install)) + ".")
	failures, err := service.PrepareRestic.Run(ctx, hosts)
	if len(failures) > 0 && s.options.Restic != nil {
		again := "alsbot setup --restic '" + s.options.Restic.Repository + "'"
		if config.MaskURLs(again) != again {
			again = "alsbot setup --restic ADDRESS, with the same address"
		}
		failures = append(failures, "Then run: "+again)
	}

	if len(failures) > 0 {
		s.Say(failures...)
	}
	return err
}
