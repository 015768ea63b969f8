//go:build full

package etcd_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"alsbot/store"
	"alsbot/store/etcdtest"
)

// BenchmarkCommit measures a transaction of the six rows that a command writes beside one
// bare transaction of etcd with the same rows, taking turns. It reports the medians' ratio.
func BenchmarkCommit(b *testing.B) {
	c := etcdtest.Start(b, 3)
	st, _ := open(b, fresh(c))
	bare, err := clientv3.New(clientv3.Config{Endpoints: c.Endpoints()})
	if err != nil {
		b.Fatal(err)
	}
	defer bare.Close()
	const rows = 6
	value := make([]byte, 400)
	var ours, theirs []time.Duration
	for i := 0; b.Loop(); i++ {
		began := time.Now()
		if err := st.Update(b.Context(), func(tx store.Tx) error {
			for k := range rows {
				if err := tx.Put("b", fmt.Sprint(i, k), value); err != nil {
					return err
				}
			}
			return nil
		}); err != nil {
			b.Fatal(err)
		}
		ours = append(ours, time.Since(began))
		began = time.Now()
		var puts []clientv3.Op
		for k := range rows {
			puts = append(puts, clientv3.OpPut(fmt.Sprint("/bare/", i, k), string(value)))
		}
		if _, err := bare.Txn(b.Context()).Then(puts...).Commit(); err != nil {
			b.Fatal(err)
		}
		theirs = append(theirs, time.Since(began))
	}
	slices.Sort(ours)
	slices.Sort(theirs)
	b.ReportMetric(float64(ours[len(ours)/2])/float64(theirs[len(theirs)/2]), "ratio")
	b.ReportMetric(float64(ours[len(ours)/2].Microseconds()), "µs/commit")
}
