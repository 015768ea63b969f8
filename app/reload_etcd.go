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

// etcdError marks an error that prevents a reload only for as long as etcd refuses alsbot or doesn't answer.
type etcdError struct{ error }

// checkEtcd checks that alsbot, after a restart with the new config, could join the same replicas in etcd that this process belongs to.
// An etcdError means that a later try may succeed.
func (s restart) checkEtcd(ctx context.Context) error {
	if err := s.checkSameEtcd(ctx); err != nil {
		return err
	}

	session, err := joinReplicas(ctx, s.next)
	if errors.As(err, new(*config.Error)) { // A mistake in the config doesn't go away by itself, so it is no etcdError.
		return err
	}
	if err != nil {
		return etcdError{fmt.Errorf("store.etcd: %w", err)}
	}

	if err := session.Close(); err != nil {
		return etcdError{fmt.Errorf("store.etcd: %w", err)}
	}
	return nil
}

// checkSameEtcd returns an error if the new config's etcd endpoints or prefix lead to another store. It is the same store if it lists
// this process as a replica. A process that hasn't joined any replicas has no store yet, so a reload may correct both settings.
func (s restart) checkSameEtcd(ctx context.Context) error {
	current, next := s.running.Store.Etcd, s.next.Store.Etcd
	if current.Prefix == next.Prefix && slices.Equal(current.Endpoints, next.Endpoints) {
		return nil
	}

	isSameStore, err := listsThisProcess(ctx, s.next)
	if err != nil {
		return etcdError{fmt.Errorf("store.etcd: %w", err)}
	}
	if isSameStore || !s.hasJoined(ctx) {
		return nil
	}

	const howToMove = "take a snapshot, stop all replicas, and restore it there as docs/reference/replicas.md says"
	if current.Prefix != next.Prefix {
		return anotherStoreError("store.etcd.prefix", current.Prefix, howToMove)
	}
	return anotherStoreError("store.etcd.endpoints", strings.Join(current.Endpoints, ", "), howToMove)
}

// hasJoined reports whether this process is one of the replicas of the store that it was started with.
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
	replicas, err := Replicas(ctx, cfg)
	if err != nil {
		return false, err
	}

	host, _ := os.Hostname()
	isThisProcess := func(r etcd.Replica) bool { return r.Host == host && r.PID == os.Getpid() }
	return slices.ContainsFunc(replicas, isThisProcess), nil
}

// checkReplicaFiles checks the two places that a replica needs outside etcd: for its copy of the records, and for output.
// The error contains the mistakes of both.
func (s restart) checkReplicaFiles() error {
	return errors.Join(s.checkReplicaPath(), s.checkOutputDirectory())
}

// checkReplicaPath checks that a replica could create its files at store.path, and lock them.
func (s restart) checkReplicaPath() error {
	path := s.next.Store.Path
	if err := errors.Join(checkWritableDirectory("store.path", filepath.Dir(path)), checkAccessIfExists(path+".lock", path)); err != nil {
		return err
	}

	// A new path must not be locked by another process. This process holds the lock of the present path itself.
	_, err := os.Lstat(path + ".lock")
	hasLockFile := err == nil
	if !hasLockFile || samePath(s.running.Store.Path, path) {
		return nil
	}

	lock, err := store.Lock(path)
	if err != nil {
		return fmt.Errorf("store.path: %w", err)
	}
	return lock.Close()
}

// checkOutputDirectory checks that store.output.url is writable, if it is a local directory.
func (s restart) checkOutputDirectory() error {
	dir := s.next.Store.Output.URL
	_, _, isBucket := config.Bucket(dir)
	if dir == "" || isBucket {
		return nil
	}

	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) { // The start creates a missing directory.
		dir = filepath.Dir(dir)
	}
	return checkWritableDirectory("store.output.url", dir)
}

// checkNamesInEtcd checks that the new config wouldn't pass one cluster's records in etcd to another, as when two names were swapped.
// Such a config would stop a standby replica when it takes over.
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

// CoresInEtcd returns, by cluster name, the recorded addresses and host keys by which alsbot recognizes a renamed cluster.
// It reads them from the store in etcd, and works whether or not a replica serves.
func CoresInEtcd(ctx context.Context, cfg *config.Config) (map[string][]string, error) {
	return runs.CoresFrom(func(bucket string) (map[string]json.RawMessage, error) {
		return etcd.Records(ctx, EtcdConfig(cfg), bucket)
	})
}
