package main

import (
	"context"
	"encoding/json"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/rogpeppe/go-internal/testscript"

	"alsbot/internal/backup/copies/s3test"
	"alsbot/internal/runs"
	"alsbot/store"
)

// objectStorage starts an S3 server.
var objectStorage func() *s3test.Server

// cmdUseS3 gives the bot the keys of an S3 server with the bucket als.
func cmdUseS3(ts *testscript.TestScript, _ bool, args []string) {
	st := stageOf(ts)
	st.s3 = objectStorage()
	if slices.Contains(args, "locked") {
		st.s3.Protect(s3test.BucketLock)
	}
	s3 := st.s3.Config
	st.botEnv = append(st.botEnv, "ALSBOT_S3__ENDPOINT="+s3.Endpoint, "ALSBOT_S3__REGION="+s3.Region, "ALSBOT_S3__PATH_STYLE=true",
		"ALSBOT_S3__ACCESS_KEY="+s3.AccessKey.Reveal(), "ALSBOT_S3__SECRET_KEY="+s3.SecretKey.Reveal())
	for _, variable := range st.botEnv {
		if name, value, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "ALSBOT_S3__") {
			ts.Setenv(name, value)
		}
	}
}

// cmdS3Class moves the copies and snapshots in the bucket to a storage class.
func cmdS3Class(ts *testscript.TestScript, _ bool, args []string) {
	s3 := stageOf(ts).s3
	for object := range s3.Client.ListObjects(context.Background(), "als", minio.ListObjectsOptions{Recursive: true}) {
		ts.Check(object.Err)
		if !strings.Contains(object.Key, ".alsbot") {
			s3.Transition(object.Key, args[0])
		}
	}
}

// cmdNights lives through some nights: an export, all that follows it, and the time
// until the next one.
func cmdNights(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 2 {
		ts.Fatalf("usage: nights COUNT DURATION")
	}
	n, err := strconv.Atoi(args[0])
	ts.Check(err)
	apart, err := time.ParseDuration(args[1])
	ts.Check(err)
	for range n {
		cmdSay(ts, false, []string{"ann", "/als export cluster @prod"})
		cmdRunShows(ts, false, []string{`export cluster[^\n]*  succeeded`})
		waitIdle(ts)
		cmdCrash(ts, false, nil)
		ageAll(ts, apart)
		cmdStart(ts, false, nil)
	}
}

// cmdScheduled makes the running run of a schedule the one that other words mean.
func cmdScheduled(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 1 {
		ts.Fatalf("usage: scheduled NAME")
	}
	st := stageOf(ts)
	st.await(ts, "a run of the schedule "+args[0], func() bool {
		var latest []runs.Run
		ts.Check(json.Unmarshal(st.get(ts, "/runs?n=8"), &latest))
		i := slices.IndexFunc(latest, func(r runs.Run) bool { return r.By.ID == args[0] && r.State == runs.Running })
		if i >= 0 {
			st.run = latest[i].ID
		}
		return i >= 0
	})
	ts.Setenv("RUN", st.run)
}

// waitIdle waits until no run is under way.
func waitIdle(ts *testscript.TestScript) {
	st := stageOf(ts)
	st.await(ts, "all runs to end", func() bool {
		var latest []runs.Run
		ts.Check(json.Unmarshal(st.get(ts, "/runs?n=8"), &latest))
		return !slices.ContainsFunc(latest, func(r runs.Run) bool { return !r.State.Final() })
	})
}

// ageAll makes all backups of @prod older.
func ageAll(ts *testscript.TestScript, by time.Duration) {
	db, err := store.OpenBolt(filepath.Join(stageOf(ts).dir, "alsbot.db"), store.Ballast(0), store.Migrations(runs.Migrations()...))
	ts.Check(err)
	backups := store.Bucket[runs.Backup]{Name: "backups"}
	err = db.Update(context.Background(), func(tx store.Tx) error {
		was := map[string]runs.Backup{}
		err := backups.Scan(tx, store.Range{Prefix: "prod/"}, func(key string, b runs.Backup) bool { was[key] = b; return true })
		for key := range was {
			ts.Check(backups.Delete(tx, key))
		}
		for _, b := range was {
			b.Begun, b.At = b.Begun.Add(-by), b.At.Add(-by)
			ts.Check(backups.Put(tx, "prod/"+runs.TimeKey(b.At), b))
		}
		return err
	})
	ts.Check(db.Close())
	ts.Check(err)
}
