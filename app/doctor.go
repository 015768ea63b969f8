package app

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"alsbot/app/metrics"
	"alsbot/internal/config"
	"alsbot/internal/present/mask"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// DoctorInput is the installation that Doctor reports on.
type DoctorInput struct {
	Config *config.Config // Config is nil if the config can't be read.
	Unread error          // Unread is the error from reading the config.
	// Ask gets a page of the running bot, such as /metrics.
	Ask func(ctx context.Context, path string) (string, error)
}

// Doctor returns a report for people who look for a mistake in alsbot or its
// setup. It masks secrets, says what it leaves out, and changes no record. It
// asks each cluster's core for kato's answers, and with connect also Slack and every node.
func Doctor(ctx context.Context, p DoctorInput, connect bool) string {
	r := &sections{}
	r.WriteString("A report of `alsbot doctor`. Secrets are masked; hosts, channels and people are not: read it before you share it.\n")
	r.section("Versions", versions(), nil)
	if p.Config == nil {
		r.section("Config, and all that depends on it", "", p.Unread)
		return masked(r.String())
	}

	text, err := p.Config.Masked()
	r.section("Config: "+p.Config.Path, text, err)
	var checked strings.Builder
	Check(ctx, p.Config, connect, PrintChecks(&checked))
	r.section("Check", checked.String(), nil)
	if answers := describeUnparsedAnswers(ctx, p.Config); answers != "" { // Plain hosts have no kato.
		r.section("Answers of kato that alsbot doesn't understand", answers, nil)
	}

	text, err = storeFiles(p.Config.Store.Path)
	r.section("Files of the store", text, err)
	figures, err := p.Ask(ctx, "/metrics")
	if err == nil {
		r.section("Metrics of the running bot", brief(figures), nil)
		text, err = p.Ask(ctx, "/doctor")
		r.section("Records, and last warnings and errors, of the running bot", text, err)
		return masked(r.String(), p.Config.Secrets()...)
	}

	r.section("Last warnings and errors of the running bot", "", fmt.Errorf("%w. The log may have them: `journalctl -u alsbot -n 100`", err))
	text, err = stored(ctx, p.Config)
	r.section("Metrics and records from the store", text, err)
	return masked(r.String(), p.Config.Secrets()...)
}

func masked(text string, secrets ...config.Secret) string {
	return config.MaskURLs(mask.NewCleaner(secrets...).Text(text))
}

type sections struct{ strings.Builder }

// section adds a section. err says why it isn't there, or isn't whole.
func (r *sections) section(title, text string, err error) {
	if err != nil {
		text += "left out: " + err.Error()
	}
	fmt.Fprintf(&r.Builder, "\n== %s ==\n%s\n", title, strings.TrimRight(text, "\n"))
}

func versions() string {
	var u unix.Utsname
	_ = unix.Uname(&u) // After an error, the kernel's name is empty.
	return fmt.Sprintf("alsbot %s, store schema %d\n%s, %s/%s, %d CPUs, kernel %s\nrun as %s at %s",
		Version(), Schema(), runtime.Version(), runtime.GOOS, runtime.GOARCH, runtime.NumCPU(),
		unix.ByteSliceToString(u.Release[:]), userName(os.Getuid()), time.Now().Format(time.RFC3339))
}

// storeFiles lists the store's file, the files beside it, and the free space on their disk.
func storeFiles(path string) (string, error) {
	var out strings.Builder
	names, err := filepath.Glob(path + "*")
	for _, name := range names {
		info, bad := os.Stat(name)
		err = errors.Join(err, bad)
		if bad == nil {
			fmt.Fprintf(&out, "%s %12d %s %s\n", info.Mode(), info.Size(), info.ModTime().UTC().Format(time.RFC3339), name)
		}
	}

	var disk unix.Statfs_t
	if bad := unix.Statfs(filepath.Dir(path), &disk); bad != nil {
		return out.String(), errors.Join(err, fmt.Errorf("the room on its disk: %w", bad))
	}

	fmt.Fprintf(&out, "%d MiB free on its disk\n", disk.Bavail*uint64(disk.Bsize)>>20)
	return out.String(), err
}

// brief keeps only alsbot's and the process's metrics, without the buckets of histograms.
func brief(figures string) string {
	var b strings.Builder
	for line := range strings.Lines(figures) {
		ours := strings.HasPrefix(line, "alsbot_") || strings.HasPrefix(line, "process_") || strings.HasPrefix(line, "go_goroutines")
		if ours && !strings.Contains(line, "_bucket{") {
			b.WriteString(line)
		}
	}
	return b.String()
}

// stored reads the store while no bot runs. It refuses a store of another schema, because opening would migrate it.
func stored(ctx context.Context, cfg *config.Config) (text string, err error) {
	if n, err := store.Schema(ctx, cfg.Store.Path); err != nil {
		return "", err
	} else if n != Schema() {
		return "", fmt.Errorf("the store has schema %d, and this alsbot would bring it to %d", n, Schema())
	}

	st, _, err := OpenToRead(ctx, cfg)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, st.Close()) }()

	figures, err := metrics.FromStore(cfg, st)
	facts, bad := records(ctx, st)
	return brief(figures) + facts, errors.Join(err, bad)
}

// records counts the records, and lists the last starts and stops of alsbot, with
// why it stopped.
func records(ctx context.Context, st store.Store) (string, error) {
	const most, searched = 20, 100_000 // Both limits count audit entries.
	var b strings.Builder
	err := st.View(ctx, func(tx store.Tx) error {
		counts, err := runs.Counts(tx)
		fmt.Fprintln(&b, counts)
		var found, read int
		return errors.Join(err, auditlog.EachEntry(tx, func(en auditlog.Entry) bool {
			if en.By == runs.System && (en.Action == "started" || en.Action == "stopped") {
				fmt.Fprintf(&b, "%s %s: %s\n", en.At.UTC().Format(time.RFC3339), en.Action, en.Detail)
				found++
			}
			read++
			return found < most && read < searched
		}))
	})

	return b.String(), err
}

// doctor tells `alsbot doctor` what only the running bot knows.
func (ad *admin) doctor(w http.ResponseWriter, r *http.Request) {
	facts, err := records(r.Context(), ad.app.store)
	if err != nil {
		facts += err.Error() + "\n"
	}
	respondText(w, http.StatusOK, masked(facts+ad.app.recent.String(), ad.app.cfg.Secrets()...))
}
