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

// Doctor returns a report for people who search for a mistake in alsbot or its setup. It masks secrets, says what it leaves out,
// and changes no record. It also runs kato, the administration tool of ALS, on each ALS cluster, and quotes the output that alsbot
// doesn't understand. With connect, it also checks Slack and every node.
func Doctor(ctx context.Context, input DoctorInput, connect bool) string {
	doc := &sections{}
	doc.WriteString("A report of `alsbot doctor`. Secrets are masked; hosts, channels and people are not: read it before you share it.\n")
	doc.add("Versions", versions(), nil)
	if input.Config == nil {
		doc.add("Config, and all that depends on it", "", input.Unread)
		return masked(doc.String())
	}

	text, err := input.Config.Masked()
	doc.add("Config: "+input.Config.Path, text, err)

	var checked strings.Builder
	Check(ctx, input.Config, connect, PrintChecks(&checked))
	doc.add("Check", checked.String(), nil)
	if answers := describeUnparsedAnswers(ctx, input.Config); answers != "" { // Plain hosts have no kato.
		doc.add("Answers of kato that alsbot doesn't understand", answers, nil)
	}

	text, err = describeStoreFiles(input.Config.Store.Path)
	doc.add("Files of the store", text, err)

	metricsText, err := input.Ask(ctx, "/metrics")
	if err == nil {
		doc.add("Metrics of the running bot", filterMetrics(metricsText), nil)
		text, err = input.Ask(ctx, "/doctor")
		doc.add("Records, and last warnings and errors, of the running bot", text, err)
		return masked(doc.String(), input.Config.Secrets()...)
	}

	// No bot answers, so the store is read directly.
	doc.add("Last warnings and errors of the running bot", "", fmt.Errorf("%w. The log may have them: `journalctl -u alsbot -n 100`", err))
	text, err = describeIdleStore(ctx, input.Config)
	doc.add("Metrics and records from the store", text, err)
	return masked(doc.String(), input.Config.Secrets()...)
}

// masked returns text without the given secrets, and without the credentials in URLs.
func masked(text string, secrets ...config.Secret) string {
	return config.MaskURLs(mask.NewCleaner(secrets...).Text(text))
}

// sections builds a text that consists of titled sections.
type sections struct{ strings.Builder }

// add appends a section. If err isn't nil, it explains why the section's text is missing or incomplete.
func (s *sections) add(title, text string, err error) {
	if err != nil {
		text += "left out: " + err.Error()
	}
	fmt.Fprintf(&s.Builder, "\n== %s ==\n%s\n", title, strings.TrimRight(text, "\n"))
}

// versions describes the versions of alsbot, Go and the kernel, the current user and the time.
func versions() string {
	var u unix.Utsname
	_ = unix.Uname(&u) // After an error, the kernel's name is empty.
	return fmt.Sprintf("alsbot %s, store schema %d\n%s, %s/%s, %d CPUs, kernel %s\nrun as %s at %s",
		Version(), Schema(), runtime.Version(), runtime.GOOS, runtime.GOARCH, runtime.NumCPU(),
		unix.ByteSliceToString(u.Release[:]), userName(os.Getuid()), time.Now().Format(time.RFC3339))
}

// describeStoreFiles lists the store's file, the files beside it, and the free space on their disk. After an error, it still
// returns everything that it could read.
func describeStoreFiles(path string) (string, error) {
	var out strings.Builder
	names, err := filepath.Glob(path + "*")
	errs := []error{err}
	for _, name := range names {
		info, err := os.Stat(name)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		fmt.Fprintf(&out, "%s %12d %s %s\n", info.Mode(), info.Size(), info.ModTime().UTC().Format(time.RFC3339), name)
	}

	var disk unix.Statfs_t
	if err := unix.Statfs(filepath.Dir(path), &disk); err != nil {
		errs = append(errs, fmt.Errorf("the room on its disk: %w", err))
	} else {
		freeBytes := disk.Bavail * uint64(disk.Bsize)
		fmt.Fprintf(&out, "%d MiB free on its disk\n", freeBytes>>20)
	}
	return out.String(), errors.Join(errs...)
}

// filterMetrics keeps only the metrics of alsbot and of its process, without the buckets of histograms.
func filterMetrics(metricsText string) string {
	var b strings.Builder
	for line := range strings.Lines(metricsText) {
		isRelevant := strings.HasPrefix(line, "alsbot_") || strings.HasPrefix(line, "process_") || strings.HasPrefix(line, "go_goroutines")
		if isRelevant && !strings.Contains(line, "_bucket{") {
			b.WriteString(line)
		}
	}
	return b.String()
}

// describeIdleStore returns the metrics and the record counts of the store while no bot runs. It refuses a store of another schema,
// because opening would migrate it.
func describeIdleStore(ctx context.Context, cfg *config.Config) (text string, err error) {
	schema, err := store.Schema(ctx, cfg.Store.Path)
	if err != nil {
		return "", err
	}
	if schema != Schema() {
		return "", fmt.Errorf("the store has schema %d, and this alsbot would bring it to %d", schema, Schema())
	}

	st, _, err := OpenToRead(ctx, cfg)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, st.Close()) }()

	// The report shows as much of a damaged store as can be read, so both parts are tried.
	metricsText, metricsErr := metrics.FromStore(cfg, st)
	recordsText, recordsErr := describeRecords(ctx, st)
	return filterMetrics(metricsText) + recordsText, errors.Join(metricsErr, recordsErr)
}

// describeRecords returns the number of records, and the last starts and stops of alsbot with their reasons. After an error, it still
// returns everything that it could read.
func describeRecords(ctx context.Context, st store.Store) (string, error) {
	var b strings.Builder
	err := st.View(ctx, func(tx store.Tx) error {
		counts, countErr := runs.Counts(tx)
		fmt.Fprintln(&b, counts)
		return errors.Join(countErr, writeStartsAndStops(&b, tx))
	})
	return b.String(), err
}

// writeStartsAndStops writes a line for each of the last starts and stops of alsbot in the audit log.
func writeStartsAndStops(w *strings.Builder, tx store.Tx) error {
	const maxListed, maxSearched = 20, 100_000 // Both limits count audit entries.
	var listed, searched int
	return auditlog.EachEntry(tx, func(entry auditlog.Entry) bool {
		isStartOrStop := entry.Action == "started" || entry.Action == "stopped"
		if entry.By == runs.System && isStartOrStop {
			fmt.Fprintf(w, "%s %s: %s\n", entry.At.UTC().Format(time.RFC3339), entry.Action, entry.Detail)
			listed++
		}
		searched++
		// The entries come newest first, and false ends the search.
		return listed < maxListed && searched < maxSearched
	})
}

// doctor sends `alsbot doctor` what only the running bot can provide: its record counts, and its recent warnings and errors.
func (ad *admin) doctor(w http.ResponseWriter, r *http.Request) {
	facts, err := describeRecords(r.Context(), ad.app.store)
	if err != nil {
		facts += err.Error() + "\n"
	}
	respondText(w, http.StatusOK, masked(facts+ad.app.recent.String(), ad.app.cfg.Secrets()...))
}
