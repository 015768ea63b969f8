package housekeeping_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/minio/minio-go/v7"

	"alsbot/internal/backup/copies/s3test"
	"alsbot/internal/config"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/clusterkeys"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// With backup.fetch every verified export is fetched by itself, and the copies
// come under retention, apart from the archives: a copy can be all there is.
func TestCopiesComeUnderRetention(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{Daily: 1})
	v.Fetching(v.Dir)
	fetched := func(id string, want bool) {
		v.Eventually("backups", "the copy of "+id, func(tx store.Tx) (bool, error) {
			b, err := enginetest.FindBackup(tx, id)
			return (len(b.Copies) > 0) == want, err
		})
	}
	export := func(make func(string) runs.Backup, command string) runs.Backup {
		b := make(command)
		fetched(b.Run, true)
		return b
	}
	export(v.Nightly, "export node --node "+enginetest.Filesystem)
	named := export(v.Export, "export cluster "+v.Cluster.Path(enginetest.Filesystem, "/mnt/nas/mine.tgz"))
	first := export(v.Nightly, "export cluster")
	second := export(v.Nightly, "export cluster")
	if n := len(v.Names()); n != 4 {
		t.Fatalf("%d copies: %v", n, v.Names())
	}
	v.Write(".helion-export-prod-20200101T000000Z.tgz.part", []byte("x"))
	v.Write("mine.txt", []byte("x"))
	long := time.Now().AddDate(-1, 0, 0)
	if err := os.Chtimes(filepath.Join(v.Dir, ".helion-export-prod-20200101T000000Z.tgz.part"), long, long); err != nil {
		t.Fatal(err)
	}
	v.Restart() // looks after the house at once
	fetched(first.Run, false)
	v.Eventually("backups", "the end of the old part", func(store.Tx) (bool, error) {
		_, err := os.Stat(filepath.Join(v.Dir, ".helion-export-prod-20200101T000000Z.tgz.part"))
		return os.IsNotExist(err), nil
	})
	if names := strings.Join(v.Names(), " "); len(v.Names()) != 4 || !strings.Contains(names, filepath.Base(second.Path)) || !strings.Contains(names, "mine.txt") {
		t.Errorf("there are left: %s", names)
	}
	// On this host all copies have alsbot's own names. Its node may lose the archive, and then
	// this is all there is of it.
	if len(v.Archive(named.Run).Copies) != 1 {
		t.Error("the copy of an archive that someone named is gone")
	}
	for _, file := range []string{named.Path, second.Path} {
		if _, err := os.Stat(file); err != nil {
			t.Error(err)
		}
	}
	v.Eventually("backups", "the end of the first archive", func(tx store.Tx) (bool, error) {
		_, gone := os.Stat(first.Path)
		b, err := enginetest.FindBackup(tx, first.Run)
		return os.IsNotExist(gone) && b.Gone != "", err
	})
}

// A file name in a schedule's command is no person's wish to keep the archive.
func TestAScheduledNameComesUnderRetention(t *testing.T) {
	enginetest.Long(t)
	v := enginetest.NewVault(t, config.Keep{Last: 1})
	scheduled := v.Nightly("export cluster " + v.Cluster.Path(enginetest.Filesystem, "/mnt/nas/helion-backup.tgz"))
	named := v.Export("export cluster " + v.Cluster.Path(enginetest.Filesystem, "/mnt/nas/mine.tgz"))
	last := v.Nightly("export cluster")
	v.Eventually("backups", "the end of the scheduled archive", func(tx store.Tx) (bool, error) {
		b, err := enginetest.FindBackup(tx, scheduled.Run)
		return b.Gone != "", err
	})
	if _, err := os.Stat(scheduled.Path); !os.IsNotExist(err) {
		t.Errorf("%s: %v", scheduled.Path, err)
	}
	for _, b := range []runs.Backup{named, last} {
		if _, err := os.Stat(b.Path); err != nil || b.Scheduled == (b.Run == named.Run) {
			t.Errorf("%+v: %v", b, err)
		}
	}
}

// What is fetched can be read by nobody else.
func TestCopiesArePrivate(t *testing.T) {
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{})
	v.Fetching(v.Dir)
	b := v.Export("export cluster")
	v.Eventually("backups", "the copy", func(store.Tx) (bool, error) {
		info, err := os.Stat(filepath.Join(v.Dir, filepath.Base(b.Path)))
		return err == nil && info.Mode() == fs.FileMode(0o600), nil
	})
}

// A clock that jumps a month ahead ages no copy.
func TestAClockThatIsAheadAgesNoCopy(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		v := h.Vault(config.Keep{Within: [4]int{2: 30}})
		v.Fetching(v.Dir)
		copied(v, v.Export("export cluster"))
		v.Away(31 * 24 * time.Hour)
		copied(v, v.Export("export cluster"))
		v.Write(".helion-export-prod-20200101T000000Z.tgz.part", []byte("x"))
		long := time.Now().AddDate(-1, 0, 0)
		if err := os.Chtimes(filepath.Join(v.Dir, ".helion-export-prod-20200101T000000Z.tgz.part"), long, long); err != nil {
			t.Fatal(err)
		}
		v.Restart()
		v.Eventually("backups", "the end of the old part, which goes last", func(store.Tx) (bool, error) { return len(v.Names()) < 3, nil })
		if names := v.Names(); len(names) != 2 {
			t.Errorf("there are left: %v", names)
		}
	})
}

// Retention removes copies from a bucket as from a directory, encrypted ones
// too, and lists those that have vanished as missing.
func TestCopiesInABucketComeUnderRetention(t *testing.T) {
	enginetest.Long(t)
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	v := enginetest.NewVault(t, config.Keep{Daily: 1})
	server := s3test.Start(t)
	v.Stop()
	v.Config.S3 = server.Config
	v.Config.Clusters[0].Backup.AgeRecipients = []string{key.Recipient().String()}
	v.Config.Clusters[0].Backup.Fetch = config.Locations{"s3://als"}
	v.Open()
	copied := func(id string, want bool) {
		v.Eventually("backups", "the copy of "+id, func(tx store.Tx) (bool, error) {
			b, err := enginetest.FindBackup(tx, id)
			return (len(b.Copies) > 0) == want, err
		})
	}
	first := v.Nightly("export cluster")
	copied(first.Run, true)
	second := v.Nightly("export cluster")
	copied(second.Run, true)
	v.Restart() // looks after the house at once
	copied(first.Run, false)
	objects := server.Objects(t)
	if _, ok := objects[filepath.Base(v.Archive(second.Run).Copies[0].Place)]; !ok || len(objects) != 2 {
		t.Errorf("there are %d objects, and not a copy and its record", len(objects))
	}
	// A rule of the bucket may remove all of them. No disk can be away there.
	if err := server.Client.RemoveObject(t.Context(), "als", filepath.Base(v.Archive(second.Run).Copies[0].Place), minio.RemoveObjectOptions{}); err != nil {
		t.Fatal(err)
	}
	v.Restart()
	v.Eventually("backups", "the word that the copy is missing", func(tx store.Tx) (bool, error) {
		b, err := enginetest.FindBackup(tx, second.Run)
		return len(b.Copies) == 1 && b.Copies[0].Seen == backups.Missing, err
	})
}

// Where a disk isn't mounted any more, its copies are still on it, also if there is a newer
// one in the empty directory.
func TestCopiesOnADiskThatIsAwayStayOnRecord(t *testing.T) {
	enginetest.Long(t)
	v := enginetest.NewVault(t, config.Keep{Last: 9})
	v.Fetching(v.Dir)
	first := v.Export("export cluster")
	copied(v, first)
	second := v.Export("export cluster")
	copied(v, second)
	v.Offline(func(tx store.Tx) error {
		return runs.UpdateBackups(tx, "prod", func(b runs.Backup) (runs.Backup, bool) {
			b.Copies[0].Mounted = b.Run == first.Run
			return b, true
		})
	})
	if err := os.Remove(v.Archive(first.Run).Copies[0].Place); err != nil {
		t.Fatal(err)
	}
	v.Restart() // looks after the house at once
	third := v.Export("export cluster")
	copied(v, third)
	if b := v.Archive(first.Run); len(b.Copies) != 1 {
		t.Errorf("it has forgotten the copy: %+v", b)
	}
}

// backup.fetch is often a directory on a NAS, not the place where that is mounted. While the
// NAS is away, a directory of that name may be there all the same. The other places get theirs.
func TestADirectoryOnADiskThatIsAwayGetsNoCopy(t *testing.T) {
	enginetest.Long(t)
	nas, err := os.MkdirTemp("/dev/shm", "data") // another filesystem
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(nas) })
	v := enginetest.NewVault(t, config.Keep{Last: 9})
	point := filepath.Join(v.Dir, "nas")
	dir := filepath.Join(point, "backups")
	if err := errors.Join(os.Symlink(nas, point), os.Mkdir(dir, 0o700)); err != nil {
		t.Fatal(err)
	}
	v.Fetching(dir, t.TempDir())
	first := v.Export("export cluster")
	v.Eventually("backups", "the copies", func(tx store.Tx) (bool, error) {
		b, err := enginetest.FindBackup(tx, first.Run)
		return len(b.Copies) == 2, err
	})
	if err := errors.Join(os.Remove(point), os.MkdirAll(dir, 0o700)); err != nil {
		t.Fatal(err)
	}
	second := v.Export("export cluster")
	fetch := v.Run("U0ANN", "backups fetch "+second.Run)
	if r := v.Until(fetch, runs.Failed); !strings.Contains(r.Why(), "nothing is mounted at "+point) {
		t.Errorf("it says %s", r.Why())
	}
	if b := v.Archive(second.Run); len(b.Copies) != 1 {
		t.Errorf("the other place has none: %+v", b.Copies)
	}
	if names, err := os.ReadDir(dir); err != nil || len(names) > 0 {
		t.Errorf("%v, %v", names, err)
	}
	v.Restart() // looks after the house at once
	if b := v.Archive(first.Run); len(b.Copies) != 2 {
		t.Errorf("it has forgotten the copy: %+v", b)
	}
}

// What the hourly look finds wrong with copies is on record: a backup of which nothing else
// is left isn't good any more.
func TestACopyOfAnotherSizeIsNoBackup(t *testing.T) {
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{Last: 9})
	v.Fetching(v.Dir)
	one := v.Export("export cluster")
	copied(v, one)
	if err := errors.Join(os.Remove(one.Path), os.Truncate(v.Archive(one.Run).Copies[0].Place, 100)); err != nil {
		t.Fatal(err)
	}
	v.Until(v.Run("U0ANN", "backups"), runs.Succeeded) // finds the archive missing
	v.Restart()                                        // looks after the house at once
	v.Eventually("backups", "the end of the backup", func(tx store.Tx) (bool, error) {
		_, ok, err := runs.LastBackup(tx, "prod")
		return !ok, err
	})
}

// Nobody relies on a backup that alsbot can't see anywhere.
func TestABackupWhoseCopiesAreAwayIsUnseen(t *testing.T) {
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{Last: 9})
	v.Fetching(v.Dir)
	one := v.Export("export cluster")
	copied(v, one)
	away := t.TempDir()
	copied := v.Archive(one.Run).Copies[0].Place
	if err := errors.Join(os.Remove(one.Path), os.Rename(copied, filepath.Join(away, "x"))); err != nil {
		t.Fatal(err)
	}
	v.Restart() // looks after the house at once
	v.Eventually("backups", "the word that the copy is away", func(tx store.Tx) (bool, error) {
		b, err := enginetest.FindBackup(tx, one.Run)
		return !b.Copies[0].Away.IsZero(), err
	})
	id := v.Run("U0ANN", "backups")
	if r := v.Until(id, runs.Succeeded); !strings.Contains(r.Verdict.Summary, "but alsbot can't see it now: "+copied+" can't be reached") {
		t.Errorf("it says %q", r.Verdict.Summary)
	}
	if err := os.Rename(filepath.Join(away, "x"), copied); err != nil {
		t.Fatal(err)
	}
	v.Restart()
	v.Eventually("backups", "the word that the copy is back", func(tx store.Tx) (bool, error) {
		b, err := enginetest.FindBackup(tx, one.Run)
		return b.Copies[0].Away.IsZero() && b.Copies[0].Good(), err
	})
}

// A disk that takes long over a copy keeps nobody from hearing of anything else.
func TestASlowDiskHoldsUpNoWatch(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		v := h.Vault(config.Keep{Last: 1})
		v.Fetching(v.Dir)
		v.Pass(time.Second)
		first := v.Export("export cluster")
		v.Pass(time.Second)
		copied(v, first, v.Export("export cluster"))
		place := v.Archive(first.Run).Copies[0].Place
		on := v.Run("U0ANN", "maintenance on")
		v.Until(on, runs.Succeeded)
		v.Pass(0)
		v.Stop()
		v.Pass(3 * time.Hour)
		const long = 1 << 42 // it takes an hour to read
		if err := os.Truncate(place, long); err != nil {
			t.Fatal(err)
		}
		v.Offline(func(tx store.Tx) error {
			return runs.UpdateBackups(tx, "prod", func(b runs.Backup) (runs.Backup, bool) {
				b.Copies[0].Size = long
				return b, b.Run == first.Run
			})
		})
		v.Eventually(clusterkeys.Watches, "the word about maintenance mode", func(tx store.Tx) (bool, error) {
			w, err := tx.Get(clusterkeys.Watches, "prod/maintenance")
			return w != nil, err
		})
	})
}

// A disk of alsbot's host that doesn't answer, as one of a NAS that is away, leaves no command
// without an answer.
func TestADiskThatHangsHoldsUpNoAnswer(t *testing.T) {
	v := enginetest.NewVault(t, config.Keep{Last: 9})
	hangs := t.TempDir()
	hang(t, hangs)
	v.Fetching(hangs)
	v.Until(v.Run("U0ANN", "backups"), runs.Succeeded)
}

// Retention removes no copy in favour of one that can't be read any more: as on the nodes, the
// newest one that stays is read first.
func TestADamagedCopyReplacesNoOther(t *testing.T) {
	enginetest.Long(t)
	v := enginetest.NewVault(t, config.Keep{Last: 9})
	v.Fetching(v.Dir)
	first, last := v.Nightly("export cluster"), v.Nightly("export cluster")
	copied(v, first, last)
	damaged := v.Archive(last.Run).Copies[0].Place // as after a crash of a server that had promised to keep it
	if err := os.WriteFile(damaged, make([]byte, last.Size), 0o600); err != nil {
		t.Fatal(err)
	}
	v.Stop()
	v.Config.Clusters[0].Backup.Keep = config.Keep{Last: 1}
	v.Open() // looks after the house at once
	v.Eventually("backups", "the word that the copy is damaged", func(tx store.Tx) (bool, error) {
		b, err := enginetest.FindBackup(tx, last.Run)
		return len(b.Copies) > 0 && b.Copies[0].Seen == backups.Damaged, err
	})
	if b := v.Archive(first.Run); len(b.Copies) != 1 {
		t.Errorf("the good one is gone: %+v", b)
	} else if _, err := os.Stat(b.Copies[0].Place); err != nil {
		t.Error(err)
	}
}

// A copy that alsbot can see and has no key for is as unreadable as it was.
func TestACopyWithoutAKeyIsNotBack(t *testing.T) {
	enginetest.Long(t)
	v := enginetest.NewVault(t, config.Keep{Last: 9})
	v.Fetching(v.Dir)
	sealed, plain := v.Export("export cluster"), v.Export("export cluster")
	copied(v, sealed, plain)
	v.Offline(func(tx store.Tx) error {
		return runs.UpdateBackups(tx, "prod", func(b runs.Backup) (runs.Backup, bool) {
			b.Copies[0].Away, b.Copies[0].Encrypted = time.Now(), b.Run == sealed.Run
			return b, true
		})
	})
	v.Eventually("backups", "the word that one is back", func(tx store.Tx) (bool, error) {
		b, err := enginetest.FindBackup(tx, plain.Run)
		return b.Copies[0].Away.IsZero(), err
	})
	if v.Archive(sealed.Run).Copies[0].Away.IsZero() {
		t.Error("both are")
	}
}

// copied waits until each of these backups has a copy.
func copied(v *enginetest.Vault, backups ...runs.Backup) {
	v.T.Helper()
	for _, b := range backups {
		v.Eventually("backups", "the copy", func(tx store.Tx) (bool, error) {
			b, err := enginetest.FindBackup(tx, b.Run)
			return len(b.Copies) > 0, err
		})
	}
}

// hang mounts a filesystem at a directory that never answers, until the test ends. Where
// that can't be, the rest of the test runs without.
func hang(t *testing.T, dir string) (hangs bool) {
	t.Helper()
	fuse, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0) // nobody will read what it is asked
	if err == nil {
		err = syscall.Mount("alsbot-test", dir, "fuse", 0, fmt.Sprintf("fd=%d,rootmode=40000,user_id=0,group_id=0", fuse.Fd()))
	}
	if err != nil {
		t.Log("only root can mount something, and only where there is FUSE: ", err)
		return false
	}
	t.Cleanup(func() { _ = errors.Join(fuse.Close(), syscall.Unmount(dir, syscall.MNT_DETACH)) }) // before the engine stops
	return true
}

// A copy on a disk that doesn't answer is out of reach, and another one takes its place.
func TestACopyOnADiskThatHangsIsAway(t *testing.T) {
	sweep.Slow(t)
	v := enginetest.NewVault(t, config.Keep{Last: 9})
	v.Fetching(v.Dir, t.TempDir())
	one := v.Export("export cluster")
	v.Eventually("backups", "the copies", func(tx store.Tx) (bool, error) {
		b, err := enginetest.FindBackup(tx, one.Run)
		return len(b.Copies) == 2, err
	})
	v.Stop()
	hangs := hang(t, v.Dir)
	v.Open() // looks after the house at once
	v.Eventually("backups", "the word that one is away", func(tx store.Tx) (bool, error) {
		b, err := enginetest.FindBackup(tx, one.Run)
		return !hangs || !b.Copies[0].Away.IsZero(), err
	})
	v.Until(v.Run("U0ANN", "backups put "+one.Run+" --to "+v.Cluster.Path("10.0.0.10", "/home/back.tgz")), runs.Succeeded)
}
