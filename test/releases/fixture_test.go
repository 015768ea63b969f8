package releases

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"

	"alsbot"
	"alsbot/sim/faraway"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
)

// oldest is the release whose store has the longest way.
const oldest = "2026-11-24"

// releases lists the fixtures to play, which is a sweep. Its sample is the oldest release and the newest one.
func releases(t *testing.T) []string {
	switch {
	case sweep.Whole():
		return allReleases(t)
	case sweep.Full(t):
		return []string{oldest, lastRelease}
	}
	return []string{oldest}
}

// oneRelease is the sample of a sweep over the releases before some migration.
var oneRelease = sweep.Size{Quick: 1, Full: 1}

// lastRelease is the release whose documents today's program has to honour.
var lastRelease = alsbot.Release()

// typical is the fixture for tests that need only one.
const typical = "1.0.0"

// allReleases lists the fixtures: each is a directory.
func allReleases(t *testing.T) (names []string) {
	entries, err := os.ReadDir(".")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names
}

// transient names what the next start makes again.
func transient(path string) bool {
	base := filepath.Base(path)
	return slices.Contains([]string{"alsbot.db.ballast", "alsbot.db.lock", "alsbot.sock", "bot.log", "state.lock", "config.yaml"}, base) ||
		strings.HasSuffix(path, "/usr/bin") || strings.HasSuffix(path, "/home/bin") || base == "sbin"
}

// typeSocket stands for the socket of a simulated Docker, because tar has no type for sockets.
const typeSocket = tar.TypeFifo

// pack writes the place into an archive, whose time is that of the record.
func (s *stage) pack(file string) {
	f, err := os.Create(file)
	s.check(err)
	zipped, err := gzip.NewWriterLevel(f, gzip.BestCompression)
	s.check(err)
	zipped.ModTime = time.Now()
	w := tar.NewWriter(zipped)
	s.check(filepath.WalkDir(place, func(path string, e fs.DirEntry, err error) error {
		if err != nil || path == place {
			return err
		}
		if transient(path) {
			if e.IsDir() {
				return fs.SkipDir
			}
			return nil
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		if info.Mode()&fs.ModeSocket != 0 {
			name := strings.TrimPrefix(path, place+"/")
			return w.WriteHeader(&tar.Header{Typeflag: typeSocket, Name: name, Mode: 0o660, ModTime: info.ModTime()})
		}
		target := ""
		if info.Mode()&fs.ModeSymlink != 0 {
			if target, err = os.Readlink(path); err != nil {
				return err
			}
		}
		h, err := tar.FileInfoHeader(info, target)
		if err != nil {
			return err
		}
		h.Name, h.Uid, h.Gid, h.Uname, h.Gname = strings.TrimPrefix(path, place+"/"), 0, 0, "", ""
		if err := w.WriteHeader(h); err != nil || !info.Mode().IsRegular() {
			return err
		}
		b, err := os.ReadFile(path)
		if err == nil {
			_, err = w.Write(b)
		}
		return err
	}))
	s.check(errors.Join(w.Close(), zipped.Close(), f.Close()))
}

// unpack puts an archive back, and returns its age. Its files get younger by that.
func unpack(t *testing.T, file string) (age time.Duration) {
	t.Helper()
	fail := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("unpacking %s: %v", file, err)
		}
	}
	f, err := os.Open(file)
	fail(err)
	defer f.Close()
	zipped, err := gzip.NewReader(f)
	fail(err)
	age = time.Since(zipped.ModTime).Truncate(time.Second)
	fail(os.MkdirAll(place, 0o700))
	for r := tar.NewReader(zipped); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return age
		}
		fail(err)
		path := filepath.Join(place, filepath.FromSlash(h.Name))
		switch h.Typeflag {
		case tar.TypeDir:
			fail(os.MkdirAll(path, 0o700))
		case typeSocket:
			fail(syscall.Mknod(path, syscall.S_IFSOCK|0o600, 0))
		case tar.TypeSymlink:
			fail(os.Symlink(h.Linkname, path))
			continue
		default:
			b, err := io.ReadAll(r)
			fail(errors.Join(err, os.WriteFile(path, b, 0o600)))
		}
		fail(os.Chmod(path, h.FileInfo().Mode().Perm()))
		fail(os.Chtimes(path, time.Time{}, h.ModTime.Add(age)))
	}
}

var (
	jsonTime = regexp.MustCompile(`"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)"`)
	keyTime  = regexp.MustCompile(`\d{8}T\d{6}\.\d{9}Z`)
)

const keyForm = "20060102T150405.000000000Z"

// later moves every time in a text.
func later(text []byte, by time.Duration) []byte {
	move := func(layout string) func([]byte) []byte {
		return func(found []byte) []byte {
			at, err := time.Parse(layout, string(found))
			if err != nil || at.Year() < 2000 {
				return found
			}
			return []byte(at.Add(by).Format(layout))
		}
	}
	return keyTime.ReplaceAllFunc(jsonTime.ReplaceAllFunc(text, move(`"`+time.RFC3339Nano+`"`)), move(keyForm))
}

// rejuvenate moves the times of the records, so that requests haven't expired. The audit log
// keeps its own: they are in its hashes.
func rejuvenate(t *testing.T, file string, by time.Duration) {
	t.Helper()
	db, err := bolt.Open(file, 0o600, &bolt.Options{Timeout: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bolt.Tx) error {
		return tx.ForEach(func(name []byte, b *bolt.Bucket) error {
			if string(name) == "audit" {
				return nil
			}
			was := map[string][]byte{}
			if err := b.ForEach(func(k, v []byte) error { was[string(k)] = slices.Clone(v); return nil }); err != nil {
				return err
			}
			for k := range was {
				if err := b.Delete([]byte(k)); err != nil {
					return err
				}
			}
			for k, v := range was {
				if err := b.Put(later([]byte(k), by), later(v, by)); err != nil {
					return err
				}
			}
			return nil
		})
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
}

// messages returns everything that people see in the workspace, without files.
func (s *stage) messages() (all []workspace.Message) {
	channels := []string{scene.Prod, scene.Approve, scene.Elsewhere, scene.Fresh, scene.Web}
	for _, person := range scene.People {
		if person != scene.Gus && person != scene.Sue {
			channels = append(channels, s.Workspace.Direct(person))
		}
	}
	for _, channel := range channels {
		all = append(all, s.Workspace.Messages(channel)...)
		for _, person := range scene.People {
			all = append(all, s.Workspace.Ephemerals(person, channel)...)
		}
	}
	for i := range all {
		all[i].Files = nil
	}
	slices.SortStableFunc(all, func(a, b workspace.Message) int { return strings.Compare(a.TS, b.TS) })
	return all
}

// play puts a release's installation back as it was when it was recorded, a moment ago. The bot
// isn't started.
func play(t *testing.T, release string) *stage {
	t.Helper()
	avoidWindow()
	takePlace(t)
	age := unpack(t, filepath.Join(release, "store.tgz"))
	rejuvenate(t, filepath.Join(place, "alsbot.db"), age)
	return set(t, release)
}

// playAsRecorded is play without moving any time. The audit log then still matches the records, but requests have expired.
func playAsRecorded(t *testing.T, release string) *stage {
	t.Helper()
	avoidWindow()
	takePlace(t)
	unpack(t, filepath.Join(release, "store.tgz"))
	return set(t, release)
}

// dailyLine matches the start of a daily cron line, in a config and in a stored schedule.
var dailyLine = regexp.MustCompile(`"0 \d+ \* \* \*`)

// moveNightly moves the fixture's nightly export half a day away, and returns the config with that hour. The stored schedule
// gets it too, because a schedule starts over when its line changes.
func (s *stage) moveNightly(config []byte) []byte {
	line := []byte(`"` + faraway.Cron())
	db, err := bolt.Open(s.path("alsbot.db"), 0o600, &bolt.Options{Timeout: time.Second})
	s.check(err)
	err = db.Update(func(tx *bolt.Tx) error {
		schedules := tx.Bucket([]byte("schedules"))
		name := []byte("nightly")
		return schedules.Put(name, dailyLine.ReplaceAll(schedules.Get(name), line))
	})
	s.check(errors.Join(err, db.Close()))
	return dailyLine.ReplaceAll(config, line)
}

// avoidWindow waits until the fixtures' maintenance window, Sun 04:00-04:01 UTC, has passed, if a test could meet it. The window
// can't be moved as the nightly export is, because the recorded approvals are bound to it.
func avoidWindow() {
	const window, longestTest = time.Minute, 3 * time.Minute
	now := time.Now().UTC()
	closes := time.Date(now.Year(), now.Month(), now.Day(), 4, 1, 0, 0, time.UTC)
	if left := closes.Sub(now); now.Weekday() == time.Sunday && left < longestTest+window {
		time.Sleep(left)
	}
}

// hasHosts reports whether a fixture has the plain hosts of @web, as those from 1.4.0 on do.
func hasHosts(t *testing.T, release string) bool {
	t.Helper()
	return strings.Contains(text(t, filepath.Join(release, "config.yaml")), "kind: hosts")
}

// set starts the cluster and the workspace of an installation that is in its place.
func set(t *testing.T, release string) *stage {
	t.Helper()
	s := &stage{t: t, program: program}
	var err error
	s.Scene, err = scene.Start(scene.Options{Dir: place, Profile: node.ALS13, Patience: patience, Fresh: true, Web: hasHosts(t, release)})
	s.check(err)
	t.Cleanup(s.close)
	config, err := os.ReadFile(filepath.Join(release, "config.yaml"))
	s.check(err)
	config = regexp.MustCompile(`api_url: .*`).ReplaceAll(config, []byte("api_url: "+s.Workspace.APIURL()))
	s.check(os.WriteFile(s.Config, s.moveNightly(config), 0o600))
	var messages []workspace.Message
	b, err := os.ReadFile(s.path("messages.json"))
	s.check(err)
	s.check(json.Unmarshal(b, &messages))
	s.Workspace.Restore(messages)
	return s
}
