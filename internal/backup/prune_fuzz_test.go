package backup_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops"
	"alsbot/internal/ops/opstest"
)

// FuzzBackupsPrune checks that retention removes only recorded archives, and
// never the last verified one that a node reports, whatever the nodes print.
func FuzzBackupsPrune(f *testing.F) {
	f.Add([]byte("dir=/mnt/nas\nf0=1000\nf1=1000\nf2=1000\n"), []byte("f0=removed\nf1=removed\n"))
	f.Add([]byte("dir=/mnt/nas\nf0=missing\nf1=1000\nf2=other\n"), []byte("why=x\n"))
	f.Add([]byte("dir=/mnt/nas\r\nf0=1000\r\nf0=7\nf1=unreadable\nf9=1000\n"), []byte("f0=altered\nf1=stuck\nf2=elsewhere\n"))
	f.Add([]byte("\x1b[31mdir=/\x00mnt/nas\nf0=\n"), []byte(strings.Repeat("f0=removed", 100)))
	f.Fuzz(func(t *testing.T, looked, said []byte) {
		night := time.Date(2026, 11, 20, 3, 0, 0, 0, time.UTC)
		c := opstest.ClusterWithBackups("/mnt/nas", opstest.ArchiveTakenAt(night), opstest.ArchiveTakenAt(night.AddDate(0, 0, 1)),
			opstest.ArchiveTakenAt(night.AddDate(0, 0, 2)))
		op, _ := ops.Operations.Find("backups prune")
		req := model.Request{Operation: "backups prune"}
		steps, err := op.Checks(req, c)
		opstest.Must(t, err)
		look := model.Result{Key: steps[0].Key, Node: steps[0].Node, Output: looked}
		plan, err := op.Plan(req, c, model.Results{look})
		opstest.Must(t, err)
		there := slices.DeleteFunc(slices.Clone(c.History.Archives), func(a backups.Archive) bool { return !strings.Contains(string(looked), "1000") })
		for _, s := range plan.Steps {
			args := s.Argv[slices.Index(s.Argv, "alsbot-prune")+1:]
			stays, err := strconv.Atoi(args[1])
			opstest.Must(t, err)
			if len(there) == 0 || slices.Contains(args[2+3*stays:], there[len(there)-1].Path) {
				t.Fatalf("%q\nafter\n%s", args, looked)
			}
		}
		if plan.Nothing != "" {
			return
		}
		rs := model.Results{look, {Key: plan.Steps[0].Key, Node: plan.Steps[0].Node, Exit: 3, Output: said}, {Key: plan.Verify[0].Key, Node: plan.Verify[0].Node, Output: looked}}
		v := op.Judge(req, c, plan, rs)
		for _, a := range v.Archives {
			if !strings.Contains(fmt.Sprint(plan.Facts), a.Run) {
				t.Fatalf("news of %+v", a)
			}
		}
	})
}
