package app

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/jobs/clusteridentity"
	"alsbot/store"
	"alsbot/store/etcd"
)

// etcdError keeps alsbot from reloading only for as long as etcd refuses it or doesn't answer.
type etcdError struct{ error }

// checkEtcd checks that the start could join the replicas that this process is one of. A process that hasn't
// joined any has no store yet, so a reload may correct its endpoints and prefix.
func (s restart) checkEtcd(ctx context.Context) error {
	now, next := s.running.Store.Etcd, s.next.Store.Etcd
	if now.Prefix != next.Prefix || !slices.Equal(now.Endpoints, next.Endpoints) {
		there, err := listsThisProcess(ctx, s.next)
		if err != nil {
			return etcdError{fmt.Errorf("store.etcd: %w", err)}
		}

		if !there && s.hasJoined(ctx) {
			const move = "take a snapshot, stop all replicas, and restore it there as docs/replicas.md says"
			if now.Prefix != next.Prefix {
				return anotherStoreError("store.etcd.prefix", now.Prefix, move)
			}
			return anotherStoreError("store.etcd.endpoints", strings.Join(now.Endpoints, ", "), move)
		}
	}

	session, err := join(ctx, s.next)
	if err == nil {
		err = session.Close()
	}
	if err != nil && !errors.As(err, new(*config.Error)) {
		return etcdError{fmt.Errorf("store.etcd: %w", err)}
	}
	return err
}

func (s restart) hasJoined(ctx context.Context) bool {
	if s.serving != nil {
		return true
	}
	// After an error, this process can't reach the store that it was started with, and counts as not joined.
	joined, _ := listsThisProcess(ctx, s.running)
	return joined
}

// listsThisProcess reports whether this process is among the replicas of the store that a config names.
func listsThisProcess(ctx context.Context, cfg *config.Config) (bool, error) {
	all, err := Replicas(ctx, cfg)
	host, _ := os.Hostname()
	return slices.ContainsFunc(all, func(r etcd.Replica) bool { return r.Host == host && r.PID == os.Getpid() }), err
}

// checkReplicaFiles checks what a replica needs outside etcd: a place for its copy of the records, and one for output.
func (s restart) checkReplicaFiles() error {
	path := s.next.Store.Path
	err := errors.Join(checkWritableDirectory("store.path", filepath.Dir(path)), checkAccessIfExists(path+".lock", path))
	// A new path must not be locked by another process. This process holds the lock of the present path itself.
	if _, missing := os.Lstat(path + ".lock"); err == nil && missing == nil && !samePath(s.running.Store.Path, path) {
		if lock, held := store.Lock(path); held != nil {
			err = fmt.Errorf("store.path: %w", held)
		} else {
			err = lock.Close()
		}
	}

	output := s.next.Store.Output.URL
	if _, _, remote := config.Bucket(output); output == "" || remote {
		return err
	}

	if _, missing := os.Stat(output); errors.Is(missing, os.ErrNotExist) { // The start creates a missing directory.
		output = filepath.Dir(output)
	}
	return errors.Join(err, checkWritableDirectory("store.output.url", output))
}

// checkNamesInEtcd checks the clusters' names against the records in etcd. A mismatch would stop a standby replica when it takes over.
func (s restart) checkNamesInEtcd(ctx context.Context) error {
	if s.next.Store.Engine != "etcd" {
		return nil
	}

	cores, err := CoresInEtcd(ctx, s.next)
	if err != nil {
		return etcdError{fmt.Errorf("store.etcd: %w", err)}
	}
	if _, problems := clusteridentity.Renames(s.next, cores); len(problems) > 0 {
		return &config.Error{Problems: problems}
	}
	return nil
}

// CoresInEtcd does what runs.Cores does in the store of engine etcd, whether or not a replica serves.
func CoresInEtcd(ctx context.Context, cfg *config.Config) (map[string][]string, error) {
	return runs.CoresFrom(func(bucket string) (map[string]json.RawMessage, error) {
		return etcd.Records(ctx, EtcdConfig(cfg), bucket)
	})
}
