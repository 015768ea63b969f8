//go:build full

package etcd_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"testing"

	"alsbot/store"
	"alsbot/store/etcdtest"
)

// When etcd's space is used up, a write fails as one on a full disk, says what to do, and
// leaves nothing; what was there can be read.
func TestAFullEtcd(t *testing.T) {
	c := etcdtest.Start(t, 1, "--quota-backend-bytes", "4194304")
	st, _ := open(t, fresh(c))
	put(t, st, "b", "first", "one")
	noise := make([]byte, 512<<10)
	_, _ = rand.Read(noise)
	var err error
	for i := 0; err == nil && i < 100; i++ {
		err = st.Update(t.Context(), func(tx store.Tx) error { return tx.Put("b", fmt.Sprint("noise", i), noise) })
	}
	if !errors.Is(err, store.ErrFull) || !strings.Contains(err.Error(), "etcd") {
		t.Fatalf("when it is full: %v", err)
	}
	if err := st.View(t.Context(), func(tx store.Tx) error {
		if v, err := tx.Get("b", "first"); err != nil || string(v) != "one" {
			t.Errorf("what was there reads %q: %v", v, err)
		}
		return nil
	}); err != nil {
		t.Error(err)
	}
}
