//go:build full

package releases

import (
	"net/url"
	"reflect"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"alsbot/store/etcdtest"
)

// The same holds on etcd. There, too, the bot writes a copy before it migrates the store.
func TestAnEarlierStoreOnEtcd(t *testing.T) {
	s := playAsRecorded(t, earlierSchema)
	before := stored(t, s.path("alsbot.db"))
	inEtcd := s.useEtcd()
	s.cli("snapshot", "empty.db")
	if got := inEtcd(); len(got) > 0 {
		t.Errorf("a snapshot has written %v into an empty etcd", got)
	}
	s.succeeds("store", "copy", "--from", "bolt:"+s.path("alsbot.db"), "--to", "etcd:")
	if !reflect.DeepEqual(inEtcd(), before) || !reflect.DeepEqual(stored(t, s.path("alsbot.db.moved")), before) {
		t.Fatal("store copy has changed the records")
	}
	s.readsLeave("etcd:", inEtcd)
	s.start()
	if inEtcd().schema() == before.schema() {
		t.Fatalf("the bot has left schema %s", before.schema())
	}
	if !reflect.DeepEqual(stored(t, s.path("alsbot.db.schema-"+before.schema())), before) {
		t.Error("the copy from before the migration is another store")
	}
}

// useEtcd starts an empty etcd and changes the config to use it. It returns a function that reads the records there.
func (s *stage) useEtcd() func() records {
	endpoints := etcdtest.Start(s.t, 1).Endpoints()
	s.editConfig("store: {", "store: {engine: etcd, etcd: {endpoints: ["+endpoints[0]+"]}, ")
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints})
	s.check(err)
	s.t.Cleanup(func() { _ = client.Close() })
	return func() records {
		const prefix = "/alsbot/data/"
		found, err := client.Get(s.t.Context(), prefix, clientv3.WithPrefix())
		s.check(err)
		all := records{}
		for _, kv := range found.Kvs {
			escaped, key, _ := strings.Cut(strings.TrimPrefix(string(kv.Key), prefix), "/")
			bucket, err := url.PathUnescape(escaped)
			s.check(err)
			all.put(bucket, key, kv.Value)
		}
		return all
	}
}
