package main

import (
	"bytes"
	"cmp"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	"golang.org/x/sync/errgroup"
)

// scriptsIn returns the scripts of a directory, those first that will probably take longest. One that took a minute and
// began last would leave the cores idle for that minute.
func scriptsIn(t *testing.T, dir string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.txtar"))
	if err != nil || len(files) == 0 {
		t.Fatalf("there are no scripts in %s: %v", dir, err)
	}
	prompts, size := map[string]int{}, map[string]int{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		// alsbot gives up on a prompt that waits for ever only after 20 seconds.
		prompts[file], size[file] = bytes.Count(text, []byte("forever")), len(text)
	}
	slices.SortStableFunc(files, func(a, b string) int { return cmp.Or(prompts[b]-prompts[a], size[b]-size[a]) })
	return files
}

// play runs scripts, as many at once as -parallel says. Unlike testscript.Run, it starts them in the order of their files.
func play(t *testing.T, params testscript.Params) {
	t.Helper()
	atOnce, err := strconv.Atoi(flag.Lookup("test.parallel").Value.String())
	if err != nil {
		t.Fatal(err)
	}
	var playing errgroup.Group
	playing.SetLimit(atOnce)
	params.Deadline, _ = t.Deadline()
	testscript.RunT(inOrder{t, &playing}, params)
	_ = playing.Wait() // each script reports its own failure
}

// inOrder is a test whose subtests run side by side, and start in the order of the calls of Run.
type inOrder struct {
	*testing.T
	playing *errgroup.Group
}

func (inOrder) Parallel()     {}
func (inOrder) Verbose() bool { return testing.Verbose() }

func (o inOrder) Run(name string, script func(testscript.T)) {
	o.playing.Go(func() error {
		o.T.Run(name, func(t *testing.T) { script(inOrder{t, o.playing}) })
		return nil
	})
}
