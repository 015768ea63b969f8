// Package etcd keeps a store in etcd, for several replicas of one program: one replica serves, and the others stand by. The serving
// replica holds a lock under a lease. Every write is a transaction that takes effect only while the replica holds the lock, so a
// replica that was paused and lost the lock changes nothing.
package etcd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// Config says how to reach etcd.
type Config struct {
	Endpoints []string // Endpoints are URLs.
	Prefix    string   // Prefix begins every key, and ends in a slash.
	CertFile  string   // CertFile is the client certificate, if any.
	KeyFile   string
	CAFile    string // Without a CAFile, the system's authorities are used.
	User      string // Without a User, there is no login.
	Password  string
	Lease     time.Duration // A replica that is silent for Lease loses the lock. etcd counts whole seconds.
}

// These are the keys, below the prefix.
const (
	keyServing  = "serving"   // This key is the lock. It names the serving replica, under its lease.
	keyReplicas = "replicas/" // Every replica has a key with its ID here, under its lease.
	keyClusters = "clusters"  // This key names the clusters to which the records belong.
	keySequence = "sequence"  // This key contains the number of the last write.
	keyJournal  = "journal"   // This key marks a large transaction: see journal.go.
	keyData     = "data/"     // The records are at data/BUCKET/KEY.
	keyBlobs    = "blobs/"    // The output is at blobs/NAME/OFFSET.
)

// requestTimeout is how long one request to etcd may take.
const requestTimeout = 2 * time.Second

// dial returns a client for the configured endpoints. It uses TLS settings of its own only if cfg names a certificate or an authority.
func dial(cfg Config) (*clientv3.Client, error) {
	var tlsConfig *tls.Config
	if cfg.CertFile != "" || cfg.CAFile != "" {
		var err error
		info := transport.TLSInfo{CertFile: cfg.CertFile, KeyFile: cfg.KeyFile, TrustedCAFile: cfg.CAFile}
		if tlsConfig, err = info.ClientConfig(); err != nil {
			return nil, fmt.Errorf("reading the certificates for etcd: %w", err)
		}
	}

	client, err := clientv3.New(clientv3.Config{
		Endpoints: cfg.Endpoints, Username: cfg.User, Password: cfg.Password, TLS: tlsConfig, Logger: zap.NewNop(),
		// A member that went silent must not cost more than a lease.
		DialTimeout: requestTimeout, DialKeepAliveTime: requestTimeout, DialKeepAliveTimeout: requestTimeout,
	})
	if err != nil {
		return nil, explain(err)
	}

	return client, nil
}

// explain wraps an error of etcd with advice on what to do about it.
func explain(err error) error {
	text := err.Error()
	advice := "check store.etcd.endpoints, the network, and that most members of etcd run"
	switch {
	case errors.Is(err, rpctypes.ErrNoSpace):
		advice = "compact and defragment etcd, then run `etcdctl alarm disarm`; docs/reference/replicas.md says how"
	case errors.Is(err, rpctypes.ErrPermissionDenied):
		advice = "give store.etcd.user a role that reads and writes every key below store.etcd.prefix"
	case errors.Is(err, rpctypes.ErrAuthFailed), errors.Is(err, rpctypes.ErrUserEmpty):
		advice = "check store.etcd.user and its password"
	case strings.Contains(text, "certificate"), strings.Contains(text, "tls:"):
		advice = "check store.etcd.ca_file, cert_file and key_file, and etcd's own certificate"
	}

	return fmt.Errorf("etcd: %w: %s", err, advice)
}

// keys builds the names of the keys below the configured prefix, and reads them.
type keys struct {
	cfg    Config
	client *clientv3.Client
}

// get reads keys. Its error says what to do. A frozen member keeps its connection and never answers, so a read that times out is
// repeated, once for each further endpoint. The client sends its requests to the members in turn.
func (k *keys) get(ctx context.Context, key string, opts ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	read := func(ctx context.Context) (*clientv3.GetResponse, error) { return k.client.Get(ctx, key, opts...) }
	resp, err := withTimeout(ctx, read)
	for tries := 1; tries < len(k.cfg.Endpoints); tries++ {
		memberTimedOut := errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil
		if !memberTimedOut {
			break
		}
		resp, err = withTimeout(ctx, read)
	}
	if err != nil {
		return nil, explain(err)
	}

	return resp, nil
}

// value returns the value of a key, or nil if the key doesn't exist.
func (k *keys) value(ctx context.Context, key string) ([]byte, error) {
	resp, err := k.get(ctx, key)
	if err != nil || len(resp.Kvs) == 0 {
		return nil, err
	}
	return resp.Kvs[0].Value, nil
}

// withTimeout runs fn with a context that ends after requestTimeout.
func withTimeout[T any](ctx context.Context, fn func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return fn(ctx)
}
