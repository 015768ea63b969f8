package setup

import (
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

// This file asks where the copies of the backups go.

// localCopies is the default directory for copies. It differs from the directory of a host's own backups, because the alsbot host may be
// one of the hosts.
const localCopies = "/var/backups/alsbot-copies"

// checkLocation returns an error unless the answer is an absolute path or the address of a bucket.
func checkLocation(answer string) error {
	bucket, _, isBucket := config.Bucket(answer)
	namesBucket := isBucket && bucket != ""
	if !filepath.IsAbs(answer) && !namesBucket {
		return fmt.Errorf("%q is no location. Write a directory of this machine such as /mnt/nas/alsbot, or s3://BUCKET/PREFIX", answer)
	}
	return nil
}

// applyCopiesFlag puts the location of --copies into the options, if the flag is set.
func (s *Setup) applyCopiesFlag(ctx context.Context) error {
	if s.Copies == "" {
		return nil
	}
	return flagError("copies", s.useCopies(ctx, s.Copies))
}

// askCopies asks where the copies go. Only the first call of setup asks, and only without --copies.
func (s *Setup) askCopies(ctx context.Context) error {
	if !s.isFirst() || s.Copies != "" {
		return nil
	}

	q := dialog.Question{About: "A backup is lost with its host, so alsbot keeps a copy. " +
		"Name a directory of this machine, best on a mounted file server, or s3://BUCKET/PREFIX.",
		Prompt: "Where do copies go?", Default: localCopies}
	before := s.options
	err := s.Ask(ctx, q, func(answer string) error {
		s.options = before // Forget what an earlier, refused answer has set.
		return s.tryCopiesAnswer(ctx, answer)
	})
	return flagError("copies", err)
}

// tryCopiesAnswer puts the directory or bucket that the person typed for the copies of backups into the options. It returns an error if the
// config can't use that location, or if it shares a disk with a host's data and the person doesn't accept that.
func (s *Setup) tryCopiesAnswer(ctx context.Context, answer string) error {
	if err := checkLocation(answer); err != nil {
		return err
	}
	if err := s.useCopies(ctx, answer); err != nil {
		return err
	}

	err := s.plan(ctx)
	// An InputError means that the config would be invalid with this location.
	if errors.As(err, new(InputError)) {
		return fmt.Errorf("alsbot can't use %q. Choose a name of letters, digits and the signs _ . + @ = -", answer)
	}
	if err != nil {
		return err
	}

	exposedHosts := s.hostsBesideCopies()
	if len(exposedHosts) == 0 || !s.Asks() {
		return nil
	}

	isYes, err := s.Confirm(ctx, dialog.Question{About: s.describeSharedDisk(exposedHosts), Prompt: "Use it for now?", Default: "no"})
	if err != nil {
		return err
	}
	if !isYes {
		return errors.New("name another disk, a file server or a bucket")
	}
	return nil
}

// useCopies makes a directory or a bucket the location of the copies. Root first examines on which disk or file server a directory is.
func (s *Setup) useCopies(ctx context.Context, location string) (err error) {
	s.copyDir = service.CopyDir{}
	if !filepath.IsAbs(location) {
		return s.useBucket(ctx, strings.TrimRight(location, "/"))
	}

	request := service.CopyDirRequest{Directory: filepath.Clean(location), Data: s.ownDataPaths()}
	if s.copyDir, err = service.Examine.Run(ctx, request); err != nil {
		return err
	}

	s.options.Copies = s.copyDir.Directory
	s.ignoreExportedCopies()
	return nil
}

// examinePresentCopyDir finds out on which disk or file server the config's present directory for copies of backups is. It does nothing if
// this run of setup names another location. It ignores a failure: if the file server is down, `alsbot check` reports that later.
func (s *Setup) examinePresentCopyDir(ctx context.Context) error {
	if dir := s.present().Copies; s.options.Copies == "" && filepath.IsAbs(dir) {
		s.copyDir, _ = service.Examine.Run(ctx, service.CopyDirRequest{Directory: dir, Data: s.ownDataPaths()})
		s.ignoreExportedCopies()
	}
	return ctx.Err()
}

// ignoreExportedCopies keeps alsbot from backing up its own copies of backups, if one of its hosts is the file server that stores them.
// It adds an entry such as "nas1:/export/alsbot" to Options.Exports, which later goes into backup.ignore.
func (s *Setup) ignoreExportedCopies() {
	var hosts []firstconfig.Server
	if s.options.Copies != "" { // If the location stays the same, an earlier call has already handled the hosts of the config.
		for _, h := range s.present().Hosts {
			hosts = append(hosts, h.Server)
		}
	}
	for _, server := range s.options.Servers {
		hosts = append(hosts, server.Server)
	}

	for _, h := range hosts {
		// Export is the directory's path on the file server. It is "" if the mount doesn't show that path.
		if s.isFileServer(h) && s.copyDir.Export != "" {
			s.options.Exports = prose.Unique(append(slices.Clip(s.options.Exports), h.Name+":"+s.copyDir.Export))
		}
	}
}

// ownDataPaths returns the paths that get a backup on the machine that runs alsbot, by the present config or after this run of setup.
// Setup uses them to warn if the copies of the backups would be on the same disk as this data.
func (s *Setup) ownDataPaths() (paths []string) {
	for _, h := range s.present().Hosts {
		if h.IsOwn {
			paths = append(paths, h.Paths()...)
		}
	}

	for _, server := range s.options.Servers {
		if !server.IsOwn {
			continue
		}

		// Live contains the data directories of database servers.
		paths = slices.Concat(paths, []string{"/etc"}, server.Data.Live)
		for _, item := range server.Data.Items {
			isOnLocalDisk := item.Path != "" && !item.IsShare
			if isOnLocalDisk && item.Path != s.present().Copies {
				paths = append(paths, item.Path)
			}
		}
	}

	return paths
}

// isOwn reports whether a host of the new config is the machine that runs alsbot. If setup has just inspected the host, that result counts.
// h.IsOwn is only the fallback, because it stays false until the service trusts the host's SSH key.
func (s *Setup) isOwn(h change.Host) bool {
	for _, server := range s.options.Servers {
		if server.ID() == h.ID() {
			return server.IsOwn
		}
	}
	return h.IsOwn
}

// hostsBesideCopies returns the hosts that store the copies of their own backups, and so would lose data and copies together.
// That is this machine if the copies share a disk with its data, or the file server from which the directory for copies is mounted.
func (s *Setup) hostsBesideCopies() (names []string) {
	for _, h := range s.preview.Config.Hosts {
		sharesLocalDisk := s.isOwn(h) && s.copyDir.IsBesideData
		holdsCopies := sharesLocalDisk || s.isFileServer(h.Server)
		if h.HasBackups() && holdsCopies {
			names = append(names, h.Name)
		}
	}
	return names
}

// isFileServer reports whether the directory for copies is mounted from a host.
func (s *Setup) isFileServer(h firstconfig.Server) bool {
	address, _, _ := net.SplitHostPort(h.Address) // The address comes from ssh or from the config, with its port.
	return s.copyDir.FileServer == address || s.copyDir.FileServer == h.Name
}

// makesDirectory reports whether setup has to create the directory for copies, which it only does in the call that names the directory.
// If the directory of an earlier call is missing, its file server may be down.
func (s *Setup) makesDirectory() bool { return filepath.IsAbs(s.options.Copies) }

// describeSharedDisk returns the warning that the copies are on a disk of the given hosts.
func (s *Setup) describeSharedDisk(hosts []string) string {
	return fmt.Sprintf("%s is on a disk of %s, so that host's copies would be lost with its data.", s.preview.Config.Copies, prose.List(hosts))
}

// useBucket makes an S3 bucket the location for the copies of backups. The URL and the keys of its storage come from the environment.
// If that has no access key, useBucket asks the person, unless setup runs with --yes or without a terminal.
func (s *Setup) useBucket(ctx context.Context, location string) error {
	bucket := change.Bucket{
		Endpoint:  normalizeEndpoint(os.Getenv("ALSBOT_S3__ENDPOINT"), location),
		AccessKey: os.Getenv("ALSBOT_S3__ACCESS_KEY"),
		SecretKey: os.Getenv("ALSBOT_S3__SECRET_KEY"),
	}
	s.options.Copies = location

	// Without new settings for the storage, those of the config stay.
	keepsKeys := location == s.present().Copies && bucket.AccessKey == ""
	hasNewSettings := bucket != change.Bucket{} && !keepsKeys
	if !s.Asks() && !hasNewSettings {
		return nil
	}

	s.options.Bucket = &bucket
	if !s.Asks() || bucket.AccessKey != "" {
		return checkKeys(bucket)
	}
	return s.askBucket(ctx, location, &bucket)
}

// askBucket asks for the URL and the keys of a storage until they work, and writes them into bucket. If the person gives up, it returns the
// error of the last attempt.
func (s *Setup) askBucket(ctx context.Context, location string, bucket *change.Bucket) error {
	q := dialog.Question{About: "For Amazon, leave the URL empty. For this machine's instance role, leave the key empty.",
		Prompt: "What is the URL of the storage?", Default: bucket.Endpoint}
	var accessErr error
	err := s.Ask(ctx, q, func(answer string) error {
		*bucket = change.Bucket{Endpoint: normalizeEndpoint(answer, location)}
		if u, err := url.Parse(bucket.Endpoint); err != nil || u.Path != "" {
			return fmt.Errorf("%q isn't the URL of a storage. Write one such as https://s3.example.com", answer)
		}
		if err := s.askBucketKeys(ctx, bucket, "Access key", "Secret key"); err != nil {
			return err
		}

		accessErr = tryBucket(ctx, location, *bucket)
		if accessErr == nil || ctx.Err() != nil {
			return ctx.Err()
		}

		retry := dialog.Question{About: prose.Sentence(accessErr.Error()), Prompt: "Try another URL or key?", Default: "yes"}
		triesAgain, err := s.Confirm(ctx, retry)
		if err != nil {
			return err
		}
		if triesAgain {
			return errors.New("type the URL again") // An error makes Ask repeat the question.
		}
		return nil
	})
	if err != nil {
		return err
	}
	return accessErr
}

// askBucketKeys reads an access key and a secret key into bucket, without showing them. An empty access key needs no secret key.
func (s *Setup) askBucketKeys(ctx context.Context, bucket *change.Bucket, accessPrompt, secretPrompt string) (err error) {
	if bucket.AccessKey, err = s.Secret(ctx, accessPrompt); err != nil {
		return err
	}
	if bucket.AccessKey == "" {
		return nil
	}

	if bucket.SecretKey, err = s.Secret(ctx, secretPrompt); err != nil {
		return err
	}
	return checkKeys(*bucket)
}

// checkKeys returns an error if a bucket has only one of its two keys.
func checkKeys(b change.Bucket) error {
	if (b.AccessKey == "") != (b.SecretKey == "") {
		return errors.New("the bucket needs both an access key and a secret key")
	}
	return nil
}

// tryBucket tests the settings of a bucket by listing its files, which changes nothing.
func tryBucket(ctx context.Context, location string, b change.Bucket) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()

	s3 := config.S3{Endpoint: b.Endpoint, AccessKey: config.Secret(b.AccessKey), SecretKey: config.Secret(b.SecretKey)}
	storage, err := offsite.Open(&config.Config{S3: s3}, location)
	if err != nil {
		return err
	}

	_, err = storage.Files(ctx)
	return err
}

// normalizeEndpoint returns the URL of a storage from what the person typed. Providers often show the URL without https://, or with the
// bucket's name as a subdomain or as a path. location is the bucket's s3:// address.
func normalizeEndpoint(answer, location string) string {
	if answer != "" && !strings.Contains(answer, "://") {
		answer = "https://" + answer
	}

	u, err := url.Parse(strings.TrimRight(answer, "/"))
	if err != nil {
		return answer
	}

	bucket, _, _ := config.Bucket(location)
	parentDomain, startsWithBucket := strings.CutPrefix(u.Host, bucket+".")
	switch {
	case strings.HasPrefix(u.Path+"/", "/"+bucket+"/"):
		u.Path = ""
	case startsWithBucket && strings.Count(parentDomain, ".") >= 2: // In NAME.example.com, NAME is taken for the storage's own name.
		u.Host = parentDomain
	}

	return u.String()
}
