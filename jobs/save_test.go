package jobs_test

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/copies/s3test"
	"alsbot/internal/config"
	"alsbot/internal/model/backups"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// Whatever an earlier try has left, the copy is the archive or there is none.
func TestFetchGoesOn(t *testing.T) {
	enginetest.Long(t)
	v := enginetest.NewVault(t, config.Keep{})
	b := v.Export("export cluster")
	v.Fetching(v.Dir)
	whole, name := v.Read(b.Path), filepath.Base(b.Path)
	wrong := bytes.Clone(whole[:len(whole)/2])
	wrong[7] ^= 1
	for _, tt := range []struct {
		name, left string // what an earlier try has left, and under which name
		data       []byte
		state      runs.State
		want       string
	}{
		{"nothing", "", nil, runs.Succeeded, "Fetched: "},
		{"the first half", "." + name + ".part", whole[:len(whole)/2], runs.Succeeded, "Fetched: "},
		{"all of it", "." + name + ".part", whole, runs.Succeeded, "Fetched: "},
		{"another half", "." + name + ".part", wrong, runs.Succeeded, "Fetched: "},
		{"another whole", "." + name + ".part", make([]byte, len(whole)), runs.Succeeded, "Fetched: "},
		{"too much", "." + name + ".part", append(bytes.Clone(whole), 'x'), runs.Succeeded, "Fetched: "},
		{"the copy itself", name, whole, runs.Succeeded, "Fetched: "},
		{"something else of that name", name, make([]byte, len(whole)), runs.Failed, name + " on the alsbot host is a different file"},
		{"something short of that name", name, []byte("x"), runs.Failed, name + " on the alsbot host is a different file"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if tt.left != "" {
				v.Write(tt.left, tt.data)
			}
			r := v.Until(v.Run("U0ANN", "backups fetch "+b.Run), tt.state)
			if !strings.Contains(r.Verdict.Summary, tt.want) {
				t.Errorf("it says: %s", r.Verdict.Summary)
			}
			want := whole
			if tt.state == runs.Failed {
				want = tt.data
			}
			if names := v.Names(); len(names) != 1 || !bytes.Equal(v.Read(filepath.Join(v.Dir, name)), want) {
				t.Errorf("there are %v", names)
			}
			if err := os.Remove(filepath.Join(v.Dir, name)); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// A file that has changed on its node is not kept, however much has come.
func TestFetchOfAnotherFile(t *testing.T) {
	enginetest.Long(t)
	v := enginetest.NewVault(t, config.Keep{})
	b := v.Export("export cluster")
	v.Fetching(v.Dir)
	data := v.Read(b.Path)
	data[len(data)-1] ^= 1
	if err := os.WriteFile(b.Path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	v.Write("."+filepath.Base(b.Path)+".part", data[:100])
	r := v.Until(v.Run("U0ANN", "backups fetch "+b.Run), runs.Failed)
	if names := v.Names(); len(names) > 0 || !strings.Contains(r.Verdict.Summary, "isn't the archive that run "+b.Run+" made") {
		t.Errorf("%v are left; %s", names, r.Verdict.Summary)
	}
	if b = v.Archive(b.Run); b.Seen != backups.Altered || b.Good() {
		t.Errorf("on record: %+v", b)
	}
}

// Connections break and the engine is restarted while a copy comes.
func TestFetchOverBreaks(t *testing.T) {
	enginetest.Long(t)
	v := enginetest.NewVault(t, config.Keep{})
	if err := v.Cluster.Update(func(s *node.State) { s.ExportSize = 12 << 20 }); err != nil {
		t.Fatal(err)
	}
	b := v.Export("export cluster")
	v.Fetching(v.Dir)
	part := filepath.Join(v.Dir, "."+filepath.Base(b.Path)+".part")
	id := v.Run("U0ANN", "backups fetch "+b.Run)
	for _, at := range []int64{1, 4 << 20} {
		grown(v, part, at)
		v.Cluster.Cut(enginetest.Filesystem)
	}
	grown(v, part, 8<<20)
	v.Restart()
	v.Until(id, runs.Succeeded)
	if names := v.Names(); len(names) != 1 || !bytes.Equal(v.Read(filepath.Join(v.Dir, names[0])), v.Read(b.Path)) {
		t.Errorf("there are %v", names)
	}
}

// grown waits until a file has so many bytes, or is there no more.
func grown(v *enginetest.Vault, part string, size int64) {
	v.T.Helper()
	seen := false
	limit := time.After(enginetest.Safety)
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for {
		info, err := os.Stat(part)
		if err == nil && info.Size() >= size || seen && err != nil {
			return
		}
		seen = seen || err == nil
		select {
		case <-tick.C:
		case <-limit:
			list, bad := v.Ledger.Recent(v.T.Context(), "prod", 1)
			v.T.Fatalf("%s does not grow: %v; %+v, %v", part, err, list, bad)
		}
	}
}

func TestFetchIsCancelled(t *testing.T) {
	enginetest.Long(t)
	v := enginetest.NewVault(t, config.Keep{})
	b := v.Export("export cluster")
	v.Fetching(v.Dir)
	if err := v.Cluster.Fault("hang@"+enginetest.Filesystem, "session"); err != nil {
		t.Fatal(err)
	}
	v.Cluster.Cut(enginetest.Filesystem)
	id := v.Run("U0ANN", "backups fetch "+b.Run)
	v.Ask("U0ANN", "cancel "+id)
	v.Until(id, runs.Cancelled)
	if names := v.Names(); len(names) > 0 {
		t.Errorf("there are %v", names)
	}
}

// A node that sends a byte at a time is not asked for the next one without end.
func TestFetchOfDripsIsInNoHurry(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{})
	b := v.Export("export cluster")
	v.Fetching(v.Dir)
	calls := filepath.Join(t.TempDir(), "calls")
	for _, tool := range []string{"cat", "tail"} {
		drip := "#!/bin/sh\ncase $* in *" + b.Path + ") echo x >>" + calls + "; /usr/bin/" + tool + " \"$@\" | head -c 1 ;; *) exec /usr/bin/" + tool + " \"$@\" ;; esac\n"
		if err := os.WriteFile(filepath.Join(v.Cluster.Home(enginetest.Filesystem), "bin", tool), []byte(drip), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	id := v.Run("U0ANN", "backups fetch "+b.Run)
	grown(v, filepath.Join(v.Dir, "."+filepath.Base(b.Path)+".part"), 5)
	began := time.Now()
	for n := 0; time.Since(began) < 4*time.Second && n < 40; time.Sleep(100 * time.Millisecond) {
		if n = bytes.Count(v.Read(calls), []byte("x")); n >= 40 {
			t.Fatalf("asked 40 times within %v", time.Since(began))
		}
	}
	v.Ask("U0ANN", "cancel "+id)
	v.Until(id, runs.Cancelled)
}

// Every place gets a copy. One that can't take its copy keeps no other from it,
// and the backup is good while a copy is.
func TestFetchToSeveralPlaces(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{})
	b := v.Export("export cluster")
	second := t.TempDir()
	v.Fetching(filepath.Join(v.Dir, "absent"), v.Dir, second)
	r := v.Until(v.Run("U0ANN", "backups fetch "+b.Run), runs.Failed)
	for _, want := range []string{"Not fetched to " + filepath.Join(v.Dir, "absent"), "Fetched: " + filepath.Join(v.Dir, filepath.Base(b.Path)) + " and " + filepath.Join(second, filepath.Base(b.Path))} {
		if !strings.Contains(r.Verdict.Summary, want) {
			t.Errorf("%q is not in: %s", want, r.Verdict.Summary)
		}
	}
	if err := os.Remove(b.Path); err != nil {
		t.Fatal(err)
	}
	v.Until(v.Run("U0ANN", "backups verify "+b.Run), runs.Failed)
	if b = v.Archive(b.Run); len(b.Copies) != 2 || b.OnNode() || !b.Good() {
		t.Errorf("on record: %+v", b)
	}
}

// stored starts an S3 server and has archives copied to it and to places besides.
func stored(t *testing.T, v *enginetest.Vault, also ...string) *s3test.Server {
	t.Helper()
	server := s3test.Start(t)
	v.Stop()
	v.Config.S3 = server.Config
	v.Config.Clusters[0].Backup.Fetch = append([]string{"s3://als/prod"}, also...)
	v.Open()
	return server
}

// An upload outlives lost connections to the node, and starts again after a
// restart of alsbot.
func TestFetchToBucketOverBreaks(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{})
	if err := v.Cluster.Update(func(s *node.State) { s.ExportSize = 40 << 20 }); err != nil {
		t.Fatal(err)
	}
	b := v.Export("export cluster")
	server := stored(t, v)
	id := v.Run("U0ANN", "backups fetch "+b.Run)
	begun := func() {
		v.Eventually("runs", "the upload", func(tx store.Tx) (bool, error) {
			r, _, err := enginetest.Records.Get(tx, id)
			return server.Unfinished(t) > 0 || r.State.Final(), err
		})
	}
	begun()
	v.Cluster.Cut(enginetest.Filesystem)
	v.Restart()
	begun()
	v.Cluster.Cut(enginetest.Filesystem)
	v.Until(id, runs.Succeeded)
	got := server.Objects(t)["prod/"+filepath.Base(b.Path)]
	if !bytes.Equal(got, v.Read(b.Path)) || server.Unfinished(t) > 0 {
		t.Errorf("the object has %d bytes; %d uploads are left", len(got), server.Unfinished(t))
	}
	if b = v.Archive(b.Run); len(b.Copies) != 1 || b.Copies[0].Place != "s3://als/prod/"+filepath.Base(b.Path) {
		t.Errorf("on record: %+v", b.Copies)
	}
}

// A file that has changed on its node becomes no object.
func TestFetchOfAnotherFileToBucket(t *testing.T) {
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{})
	b := v.Export("export cluster")
	server := stored(t, v)
	data := v.Read(b.Path)
	data[len(data)-1] ^= 1
	if err := os.WriteFile(b.Path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	r := v.Until(v.Run("U0ANN", "backups fetch "+b.Run), runs.Failed)
	if n := len(server.Objects(t)); n > 0 || server.Unfinished(t) > 0 || !strings.Contains(r.Verdict.Summary, "isn't the archive that run "+b.Run+" made") {
		t.Errorf("%d objects; %s", n, r.Verdict.Summary)
	}
}

// With recipients every copy is encrypted, and the plan shows to whom.
func TestFetchEncrypted(t *testing.T) {
	t.Parallel()
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	v := enginetest.NewVault(t, config.Keep{})
	b := v.Export("export cluster")
	v.Stop()
	v.Config.Clusters[0].Backup.AgeRecipients = []string{key.Recipient().String()}
	v.Config.Clusters[0].Backup.AgeIdentity = config.Secret(key.String())
	v.Open()
	server := stored(t, v, v.Dir)
	r := v.Until(v.Run("U0ANN", "backups fetch "+b.Run), runs.Succeeded)
	if text := r.Plan.Text(); !strings.Contains(text, key.Recipient().String()) {
		t.Errorf("the plan doesn't show the recipient:\n%s", text)
	}
	whole := v.Read(b.Path)
	if names := v.Names(); len(names) != 1 || !strings.Contains(names[0], "-prod-"+b.Run+"-") || !strings.HasSuffix(names[0], ".tgz.age") || len(server.Objects(t)["prod/"+names[0]]) <= len(whole) {
		t.Errorf("there are %v", names)
	}
	b = v.Archive(b.Run)
	if len(b.Copies) != 2 {
		t.Fatalf("on record: %+v", b.Copies)
	}
	for _, c := range b.Copies {
		in, err := copies.Open(t.Context(), v.Config, v.Config.Clusters[0], c, 0)
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(in)
		if err != nil || !bytes.Equal(got, whole) || !c.Encrypted || c.SHA256 == b.SHA256 {
			t.Errorf("%+v gives %d bytes, %v", c, len(got), err)
		}
		_ = in.Close()
	}
}
