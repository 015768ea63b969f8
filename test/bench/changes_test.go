//go:build full

package bench_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"runtime/debug"
	"strings"
	"syscall"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// changesOfALongLog measures the memory of `changes` in the worst case: every entry of the log belongs to a change of the period.
func changesOfALongLog(b *testing.B, f *figures) {
	const changes, bound = 1_000_000/3 + 1, 100 * mib
	h := furnish(b, f.bin, "http", standIn(b, saysVersion))
	st := h.store()
	writeChanges(b, st, changes)
	must(b, st.Close())
	list := func() (peak float64) {
		// A child begins with the peak of its parent.
		debug.FreeOSMemory()
		must(b, os.WriteFile("/proc/self/clear_refs", []byte("5"), 0o600))
		var printed lineCounter
		cmd := exec.Command(f.bin, "changes", "--csv", "--config", h.scene.Config)
		cmd.Stdout = &printed
		took := timeOf(b, cmd)
		if printed < changes {
			b.Fatalf("the list of %d changes has %d lines", changes, printed)
		}
		b.Logf("%d lines took %s", printed, seconds(took))
		return 1024 * float64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss)
	}
	stopped := list()
	h.start()
	command := list()
	f.add("`changes --csv` over a million audit entries: the bot's memory", size, h.memory("VmHWM"))("bound", bound, goal{most: 1})
	f.add("… that of the command line", size, command)("bound", bound, goal{most: 1})
	f.add("… without a bot", size, stopped)("bound", bound, goal{most: 1})
}

type lineCounter int

func (n *lineCounter) Write(p []byte) (int, error) {
	*n += lineCounter(bytes.Count(p, []byte("\n")))
	return len(p), nil
}

// writeChanges fills an empty audit log with n changes of three entries each, one a minute, until yesterday.
func writeChanges(b *testing.B, st store.Store, n int) {
	const atOnce = 2000
	var head auditlog.AuditHead
	first := time.Now().UTC().AddDate(0, 0, -1).Add(-time.Duration(n) * time.Minute)
	for done := 0; done < n; done += atOnce {
		var next auditlog.AuditHead
		must(b, st.Update(b.Context(), func(tx store.Tx) (err error) {
			next = head
			for i := done; i < min(n, done+atOnce); i++ {
				for _, en := range entriesOfChange() {
					en.Run, en.At = fmt.Sprintf("%010x", i), first.Add(time.Duration(i)*time.Minute)
					if next, err = appendAfter(tx, next, en); err != nil {
						return err
					}
				}
			}
			return nil
		}))
		head = next
	}
}

func entriesOfChange() []auditlog.Entry {
	ann, bob := runs.Principal{Source: runs.FromSlack, ID: "U0ANN", Handle: "ann"}, runs.Principal{Source: runs.FromSlack, ID: "U0BOB"}
	return []auditlog.Entry{
		{By: ann, Action: "asked", Detail: `os patch --reason "advisory 12" @prod`},
		{By: runs.System, Action: "running", Change: &auditlog.Change{Effect: "restart", Operation: "os patch", Command: "os patch",
			Reason: "advisory 12", Approvers: []runs.Principal{bob}, Software: []string{"libssl3 3.0.15-1", "openssl 3.0.15-1"}}},
		{By: runs.System, Action: "succeeded", Change: &auditlog.Change{Summary: "Installed 2 packages on 4 nodes."}},
	}
}

// appendAfter writes the entry that follows a head, with the entry's own time, and returns the new head.
func appendAfter(tx store.Tx, head auditlog.AuditHead, en auditlog.Entry) (auditlog.AuditHead, error) {
	digest := strings.Repeat("d", 2*sha256.Size)
	en.Seq, en.Prev, en.Cluster, en.Form, en.Was, en.Covers = head.Seq+1, head.Hash, "prod", 1, digest, digest
	raw, err := json.Marshal(en)
	if err != nil {
		return head, err
	}
	en.Hash = fmt.Sprintf("%x", sha256.Sum256(raw))
	return en.Head(), tx.Put("audit", fmt.Sprintf("%016x", en.Seq), bytes.Replace(raw, []byte(`"hash":"`), []byte(`"hash":"`+en.Hash), 1))
}
