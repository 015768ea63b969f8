package etcd

import (
	"context"
	"encoding/json"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Records returns the records of a small bucket by their keys. It takes no lock, so it also works while a
// replica serves.
func Records(ctx context.Context, cfg Config, bucket string) (map[string]json.RawMessage, error) {
	client, err := dial(cfg)
	if err != nil {
		return nil, err
	}
	defer client.Close() //nolint:errcheck // it was only read from

	k := &keys{cfg, client}
	prefix := k.dataKey(bucket, "")
	resp, err := k.get(ctx, prefix, clientv3.WithPrefix())
	if err != nil {
		return nil, err
	}

	records := map[string]json.RawMessage{}
	for _, kv := range resp.Kvs {
		records[strings.TrimPrefix(string(kv.Key), prefix)] = kv.Value
	}

	return records, nil
}
