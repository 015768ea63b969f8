package firstrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"alsbot/config"
	"alsbot/internal/firstrun/dialog"
	"alsbot/internal/firstrun/service"
	"alsbot/internal/setup/firstconfig"
	"alsbot/internal/text/prose"
)

// This file asks where copies go.

// localCopies differs from the directory of a host's own backups, because the alsbot host may be one of the hosts.
const localCopies = "/var/backups/alsbot-copies"

func checkLocation(answer string) error {
	if bucket, _, isBucket := config.Bucket(answer); !filepath.IsAbs(answer) && (!isBucket || bucket == "") {
		return fmt.Errorf("%q is no location. Write a directory of this machine such as /mnt/nas/alsbot, or s3://BUCKET/PREFIX", answer)
	}
	return nil
}

func (s *Setup) askCopies(ctx context.Context) error {
	q := dialog.Question{About: "A backup is lost with its host, so alsbot keeps a copy. " +
		"Name a directory of this machine, best on a mounted file server, or s3://BUCKET/PREFIX.",
		Prompt: "Where do copies go?", Default: localCopies}
	isAsked := s.Asks() && cmp.Or(s.Copies, s.answers.Copies) == ""
	return s.answer(ctx, "copies", cmp.Or(s.Copies, s.answers.Copies), q, func(answer string) (err error) {
		s.place = service.Place{}
		if err := checkLocation(answer); err != nil {
			return err
		}
		if !filepath.IsAbs(answer) {
			return s.useBucket(ctx, strings.TrimRight(answer, "/"))
		}
		if s.place, err = service.Examine.Run(ctx, service.Wish{Directory: filepath.Clean(answer), Data: s.ownData()}); err != nil {
			return err
		}
		s.answers.Copies, s.answers.S3 = s.place.Directory, firstconfig.S3{}
		if beside := s.besideCopies(); len(beside) > 0 && isAsked {
			isYes, err := s.Confirm(ctx, dialog.Question{About: s.sharedDisk(beside), Prompt: "Use it for now?", Default: "no"})
			if !isYes {
				return cmp.Or(err, errors.New("name another disk, a file server or a bucket"))
			}
		}
		return nil
	})
}

// ownData returns the paths of the alsbot host that get a backup.
func (s *Setup) ownData() (paths []string) {
	for _, h := range s.answers.Servers {
		if h.IsOwn {
			paths = slices.Concat(paths, []string{"/etc"}, h.Data.Live)
			for _, item := range h.Data.Items {
				if item.Path != "" && !item.IsShare && item.Path != s.answers.Copies {
					paths = append(paths, item.Path)
				}
			}
		}
	}
	return paths
}

// besideCopies returns the hosts whose copies would be lost together with their data.
func (s *Setup) besideCopies() (names []string) {
	for _, g := range s.backedUp() {
		for _, h := range g.Servers {
			if h.IsOwn && s.place.IsBesideData || s.isFileServer(h) {
				names = append(names, h.Name)
			}
		}
	}
	return names
}

func (s *Setup) isFileServer(h firstconfig.Server) bool {
	address, _, _ := net.SplitHostPort(h.Address) // The address comes from ssh, with its port.
	return s.place.FileServer == address || s.place.FileServer == h.Name
}

// ignoreCopies keeps the copies that are on one of the hosts from getting backups themselves.
func (s *Setup) ignoreCopies() {
	for _, h := range s.answers.Servers {
		if s.isFileServer(h) && s.place.Export != "" {
			s.answers.Ignore = prose.Unique(append(s.answers.Ignore, h.Name+":"+s.place.Export))
		}
	}
	if s.state.Answers != nil {
		s.answers.IgnoreFormerCopies(s.state.Answers.Copies)
	}
}

// makesDirectory reports whether this call has named the directory. If that of an earlier call is missing, its file server may be away.
func (s *Setup) makesDirectory() bool {
	return s.place.Directory != "" && (s.state.Answers == nil || s.Copies != "")
}

func (s *Setup) sharedDisk(hosts []string) string {
	return fmt.Sprintf("%s is on a disk of %s, so that host's copies would be lost with its data.", s.answers.Copies, prose.List(hosts))
}

func (s *Setup) useBucket(ctx context.Context, bucket string) error {
	account, key := os.Getenv("ALSBOT_S3__ACCESS_KEY"), os.Getenv("ALSBOT_S3__SECRET_KEY")
	if bucket == s.answers.Copies && (s.Copies == "" || account == "" && !s.Asks()) {
		return nil
	}
	s3 := firstconfig.S3{Endpoint: os.Getenv("ALSBOT_S3__ENDPOINT")}
	if s.Asks() && account == "" {
		q := dialog.Question{About: "For Amazon, leave the URL empty. For this machine's instance role, leave the key empty.",
			Prompt: "What is the URL of the storage?", Default: s3.Endpoint}
		err := s.Ask(ctx, q, func(answer string) (err error) {
			s3.Endpoint = answer
			if account, err = s.Secret(ctx, "Access key"); err == nil && account != "" {
				key, err = s.Secret(ctx, "Secret key")
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	if (account == "") != (key == "") {
		return errors.New("the bucket needs both an access key and a secret key")
	}
	s3.HasKey = account != ""
	s.secrets[firstconfig.OfS3Account], s.secrets[firstconfig.OfS3] = account, key
	s.answers.Copies, s.answers.S3 = bucket, s3
	return nil
}
