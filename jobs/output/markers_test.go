package output

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/store"
)

func TestPeopleGetNoMarkers(t *testing.T) {
	st, err := store.OpenBolt(filepath.Join(t.TempDir(), "a.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	rd := Reader{Store: st, Ledger: runs.NewLedger(st)}
	script := func(name string) []string { return []string{"sh", "-c", "true", name} }
	long := strings.Repeat("x", 4096)
	for _, tt := range []struct {
		name, group    string
		argv           []string
		printed, shown string
	}{
		{"install", "", script("apt-install"), "Setting up apt:amd64\r\napt:changed apt\r\na=b\napt:end", "Setting up apt:amd64\r\na=b\n"},
		{"long", "", script("apt-read"), "apt:plan " + long + "\n" + long + "apt:end\n", long + "apt:end\n"},
		{"reboot", "", script("reboot-needed"), "reboot=no\n", ""},
		{"export", "", script("alsbot-keep"), "size=12\nmv: no space\nwhy=it wasn't moved\n", "mv: no space\nwhy=it wasn't moved\n"},
		{"log", "", script("alsbot-logs"), "level=error\napt:end\n", "level=error\napt:end\n"},
		{"procedure", "", []string{"cat", "file"}, "reboot=no\napt:end\n", "reboot=no\napt:end\n"},
		{"group", "all", nil, "web2 is unreachable.\n  apt:end\n", "web2 is unreachable.\n"},
	} {
		step := runs.StepRecord{Step: model.Step{Node: "web1", Argv: tt.argv}, Blob: tt.name + "-1", Size: int64(len(tt.printed))}
		r := runs.Run{ID: tt.name, Request: model.Request{Operation: "os status", Group: tt.group}, Effect: model.Read,
			State: runs.Running, Steps: []runs.StepRecord{step}}
		if err := errors.Join(rd.Ledger.Begin(t.Context(), r), st.WriteBlob(t.Context(), step.Blob, 0, []byte(tt.printed))); err != nil {
			t.Fatal(err)
		}
		excerpt, size, whole, err := rd.Excerpt(t.Context(), r.ID, 1<<20)
		if err != nil || string(excerpt) != tt.shown || size != int64(len(tt.shown)) || !whole {
			t.Errorf("%s: the excerpt is %q of %d bytes, whole: %t, %v", tt.name, excerpt, size, whole, err)
		}
		var all strings.Builder
		if err := rd.WriteOutput(t.Context(), r.ID, &all, Plain); err != nil || all.String() != tt.shown {
			t.Errorf("%s: the output is %q, %v", tt.name, all.String(), err)
		}
		all.Reset()
		if err := rd.WriteOutput(t.Context(), r.ID, &all, Unchanged); err != nil || all.String() != tt.printed {
			t.Errorf("%s: a program gets %q, %v", tt.name, all.String(), err)
		}
		if judged, err := rd.Tail(t.Context(), step, 1<<20); err != nil || string(judged) != tt.printed {
			t.Errorf("%s: the judge gets %q, %v", tt.name, judged, err)
		}
	}
}

func TestAStepThatPrintedOnlyProgressGetsNoHeading(t *testing.T) {
	st, err := store.OpenBolt(filepath.Join(t.TempDir(), "a.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	rd := Reader{Store: st, Ledger: runs.NewLedger(st)}

	const progress = "(Reading database ... \r(Reading database ... 5%\r\n"
	r := runs.Run{ID: "roll", Request: model.Request{Operation: "os patch"}, Effect: model.Restart, State: runs.Running}
	for i, output := range []string{progress + "Setting up shop\n", progress, ""} {
		step := runs.StepRecord{Step: model.Step{Name: "install", Node: "web1", Argv: []string{"true"}}, Blob: fmt.Sprint("roll-", i)}
		r.Steps = append(r.Steps, step)
		if err := st.WriteBlob(t.Context(), step.Blob, 0, []byte(output)); err != nil {
			t.Fatal(err)
		}
	}
	if err := rd.Ledger.Begin(t.Context(), r); err != nil {
		t.Fatal(err)
	}

	const want = "Step 1, \"install\" on web1:\nweb1 | Setting up shop\n"
	if got, _, err := rd.Output(t.Context(), r.ID, 1<<20); err != nil || string(got) != want {
		t.Errorf("a message gets %q, %v", got, err)
	}
	if got, _, _, err := rd.Excerpt(t.Context(), r.ID, 1<<20); err != nil || !strings.Contains(string(got), "Reading database") {
		t.Errorf("a program gets %q, %v", got, err)
	}
}
