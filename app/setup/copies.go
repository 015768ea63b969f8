package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"alsbot/app/setup/change"
	"alsbot/app/setup/dialog"
	"alsbot/app/setup/firstconfig"
	"alsbot/app/setup/service"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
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

func (s *Setup) takeCopies(ctx context.Context) error {
	if s.Copies == "" {
		return nil
	}
	return ofFlag("copies", s.useCopies(ctx, s.Copies))
}

func (s *Setup) askCopies(ctx context.Context) error {
	if !s.isFirst() || s.Copies != "" {
		return nil
	}

	q := dialog.Question{About: "A backup is lost with its host, so alsbot keeps a copy. " +
		"Name a directory of this machine, best on a mounted file server, or s3://BUCKET/PREFIX.",
		Prompt: "Where do copies go?", Default: localCopies}
	before := s.options
	return ofFlag("copies", s.Ask(ctx, q, func(answer string) error {
		s.options = before
		if err := checkLocation(answer); err != nil {
			return err
		}
		if err := s.useCopies(ctx, answer); err != nil {
			return err
		}

		if err := s.plan(ctx); errors.As(err, new(InputError)) {
			return fmt.Errorf("alsbot can't use %q. Choose a name of letters, digits and the signs _ . + @ = -", answer)
		} else if err != nil {
			return err
		}

		if beside := s.besideCopies(); len(beside) > 0 && s.Asks() {
			isYes, err := s.Confirm(ctx, dialog.Question{About: s.sharedDisk(beside), Prompt: "Use it for now?", Default: "no"})
			if !isYes {
				return cmp.Or(err, errors.New("name another disk, a file server or a bucket"))
			}
		}

		return nil
	}))
}

func (s *Setup) useCopies(ctx context.Context, answer string) (err error) {
	s.place = service.CopyDir{}
	if !filepath.IsAbs(answer) {
		return s.useBucket(ctx, strings.TrimRight(answer, "/"))
	}
	if s.place, err = service.Examine.Run(ctx, service.CopyDirRequest{Directory: filepath.Clean(answer), Data: s.ownData()}); err != nil {
		return err
	}
	s.options.Copies = s.place.Directory
	s.ignoreExport()
	return nil
}

// examinePresent finds out about the directory that an earlier call has named. If its file server is away, the check says so later.
func (s *Setup) examinePresent(ctx context.Context) error {
	if dir := s.present().Copies; s.options.Copies == "" && filepath.IsAbs(dir) {
		s.place, _ = service.Examine.Run(ctx, service.CopyDirRequest{Directory: dir, Data: s.ownData()})
		s.ignoreExport()
	}
	return ctx.Err()
}

// ignoreExport keeps the copies that are on one of the hosts from getting backups themselves.
func (s *Setup) ignoreExport() {
	servers := s.present().Hosts
	if s.options.Copies == "" { // An earlier call has dealt with those.
		servers = nil
	}

	for _, h := range s.options.Servers {
		servers = append(slices.Clip(servers), change.Host{Server: h.Server})
	}

	for _, h := range servers {
		if s.isFileServer(h.Server) && s.place.Export != "" {
			s.options.Exports = prose.Unique(append(slices.Clip(s.options.Exports), h.Name+":"+s.place.Export))
		}
	}
}

// ownData returns the paths of the alsbot host that get a backup.
func (s *Setup) ownData() (paths []string) {
	for _, h := range s.present().Hosts {
		if h.IsOwn {
			paths = append(paths, h.Paths()...)
		}
	}

	for _, h := range s.options.Servers {
		if h.IsOwn {
			paths = slices.Concat(paths, []string{"/etc"}, h.Data.Live)
			for _, item := range h.Data.Items {
				if item.Path != "" && !item.IsShare && item.Path != s.present().Copies {
					paths = append(paths, item.Path)
				}
			}
		}
	}

	return paths
}

// isOwn reports whether a host of the new config is the alsbot host. Before the service has its host key, only the look can tell.
func (s *Setup) isOwn(h change.Host) bool {
	if i := slices.IndexFunc(s.options.Servers, func(server change.Server) bool { return server.ID() == h.ID() }); i >= 0 {
		return s.options.Servers[i].IsOwn
	}
	return h.IsOwn
}

// besideCopies returns the hosts whose copies would be lost together with their data.
func (s *Setup) besideCopies() (names []string) {
	for _, h := range s.preview.Config.Hosts {
		if h.HasBackups() && (s.isOwn(h) && s.place.IsBesideData || s.isFileServer(h.Server)) {
			names = append(names, h.Name)
		}
	}
	return names
}

func (s *Setup) isFileServer(h firstconfig.Server) bool {
	address, _, _ := net.SplitHostPort(h.Address) // The address comes from ssh or from the config, with its port.
	return s.place.FileServer == address || s.place.FileServer == h.Name
}

// makesDirectory reports whether this call has named the directory. If that of an earlier call is missing, its file server may be away.
func (s *Setup) makesDirectory() bool { return filepath.IsAbs(s.options.Copies) }

func (s *Setup) sharedDisk(hosts []string) string {
	return fmt.Sprintf("%s is on a disk of %s, so that host's copies would be lost with its data.", s.preview.Config.Copies, prose.List(hosts))
}

func (s *Setup) useBucket(ctx context.Context, location string) error {
	b := change.Bucket{Endpoint: endpointOf(os.Getenv("ALSBOT_S3__ENDPOINT"), location), AccessKey: os.Getenv("ALSBOT_S3__ACCESS_KEY"),
		SecretKey: os.Getenv("ALSBOT_S3__SECRET_KEY")}
	s.options.Copies = location

	// Without news about the storage, the config's settings for it stay.
	if !s.Asks() && (b == change.Bucket{} || location == s.present().Copies && b.AccessKey == "") {
		return nil
	}

	s.options.Bucket = &b
	if !s.Asks() || b.AccessKey != "" {
		return checkKeys(b)
	}

	q := dialog.Question{About: "For Amazon, leave the URL empty. For this machine's instance role, leave the key empty.",
		Prompt: "What is the URL of the storage?", Default: b.Endpoint}
	var untried error
	err := s.Ask(ctx, q, func(answer string) (err error) {
		b = change.Bucket{Endpoint: endpointOf(answer, location)}
		if u, err := url.Parse(b.Endpoint); err != nil || u.Path != "" {
			return fmt.Errorf("%q isn't the URL of a storage. Write one such as https://s3.example.com", answer)
		}

		if b.AccessKey, err = s.Secret(ctx, "Access key"); err == nil && b.AccessKey != "" {
			b.SecretKey, err = s.Secret(ctx, "Secret key")
		}
		if err := cmp.Or(err, checkKeys(b)); err != nil {
			return err
		}
		if untried = tryBucket(ctx, location, b); untried == nil || ctx.Err() != nil {
			return ctx.Err()
		}

		isAgain, err := s.Confirm(ctx, dialog.Question{About: prose.Sentence(untried.Error()), Prompt: "Try another URL or key?", Default: "yes"})
		if isAgain {
			return errors.New("type the URL again")
		}
		return err
	})

	return cmp.Or(err, untried)
}

func checkKeys(b change.Bucket) error {
	if (b.AccessKey == "") != (b.SecretKey == "") {
		return errors.New("the bucket needs both an access key and a secret key")
	}
	return nil
}

// tryBucket lists the bucket, which changes nothing.
func tryBucket(ctx context.Context, location string, b change.Bucket) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	s3 := config.S3{Endpoint: b.Endpoint, AccessKey: config.Secret(b.AccessKey), SecretKey: config.Secret(b.SecretKey)}
	place, err := offsite.Open(&config.Config{S3: s3}, location)
	if err == nil {
		_, err = place.Files(ctx)
	}
	return err
}

// endpointOf returns the URL of a storage. Providers often show it without https://, or with the bucket's name before or behind the host.
func endpointOf(answer, location string) string {
	if answer != "" && !strings.Contains(answer, "://") {
		answer = "https://" + answer
	}

	u, err := url.Parse(strings.TrimRight(answer, "/"))
	if err != nil {
		return answer
	}

	bucket, _, _ := config.Bucket(location)
	if strings.HasPrefix(u.Path+"/", "/"+bucket+"/") {
		u.Path = ""
	} else if rest, isBefore := strings.CutPrefix(u.Host, bucket+"."); isBefore && strings.Count(rest, ".") >= 2 {
		u.Host = rest
	}

	return u.String()
}
