package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"

	"github.com/spf13/cobra"

	"alsbot/app"
	"alsbot/app/trust"
	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// audit returns `alsbot audit`, whose subcommands check or print the audit log.
func (c *cli) audit() *cobra.Command {
	cmd := &cobra.Command{Use: "audit", Short: "check or print the audit log", Example: "  alsbot audit verify"}
	requireSubcommand(cmd)
	cmd.AddCommand(c.auditVerify(), c.auditExport())
	return cmd
}

// auditVerify returns `alsbot audit verify`, which checks that nobody altered the audit log or the records of runs. With --head, the log
// must also contain an entry whose number and hash somebody noted earlier.
func (c *cli) auditVerify() *cobra.Command {
	var head string
	var asJSON bool
	cmd := &cobra.Command{
		Use: "verify", Short: "check that the audit log and the records of runs weren't altered", Args: cobra.NoArgs,
		Example: `  alsbot audit verify
  alsbot audit verify --head "$(cat noted-head)"`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var notedHead auditlog.AuditHead
			if head != "" {
				var err error
				if notedHead, err = auditlog.ParseHead(head); err != nil {
					return usageError{fmt.Errorf("--head: %w", err)}
				}
			}

			cfg, err := c.loadWithoutSecrets()
			if err != nil {
				return err
			}

			p := startProgress(cmd.ErrOrStderr(), "reading the audit log")
			verified, err := verifyAudit(cmd.Context(), cfg, notedHead)
			p.end()
			// An error that comes with advice, such as a bot that doesn't answer, is passed on unchanged.
			if errors.As(err, new(advisedError)) {
				return err
			}
			if err != nil {
				return errors.New(err.Error()) // Dropping the error's type makes the exit status 1 in every case.
			}

			if asJSON {
				return printJSON(cmd.OutOrStdout(), verified)
			}
			return printIntactAudit(cmd.OutOrStdout(), verified)
		},
	}

	cmd.Flags().StringVar(&head, "head", "", "also check that the log contains this entry, a `SEQ:HASH` from an earlier check")
	jsonFlag(cmd, &asJSON)
	return cmd
}

// verifyAudit checks the audit log through the bot or, if no bot runs, on a copy of the store. head is the number and hash of an entry
// that the log must contain, or the zero value.
func verifyAudit(ctx context.Context, cfg *config.Config, head auditlog.AuditHead) (verified runs.Verified, err error) {
	path := "/audit"
	if head != (auditlog.AuditHead{}) {
		path += "?" + url.Values{"head": {head.String()}}.Encode()
	}

	err = newBotClient(cfg.Admin.Socket).decode(ctx, http.MethodGet, path, nil, &verified)
	if errors.Is(err, errNotRunning) {
		err = withStoreCopy(cfg, func(st store.Store) (err error) {
			verified, err = app.VerifyAudit(ctx, cfg, st, head)
			return err
		})
	}

	return verified, err
}

// printIntactAudit prints the result of checking an audit log that is intact.
func printIntactAudit(out io.Writer, verified runs.Verified) error {
	text := fmt.Sprintf("the audit log is intact: %d entries\nruns that match it: %d of %d\n", verified.Entries, verified.Runs,
		verified.Runs+verified.Earlier)
	if verified.Earlier > 0 {
		text += fmt.Sprintf("runs that it doesn't cover, because an earlier version recorded them: %d\n", verified.Earlier)
	}
	if verified.Entries > 0 {
		text += fmt.Sprintf("head %s\n", verified.Head)
	}

	_, err := io.WriteString(out, text)
	return err
}

// auditExport returns `alsbot audit export`, which prints the audit log. It then prints the log's head, the number and hash of the last
// entry, to stderr. With that head, `alsbot audit verify` can later detect a rewritten log.
func (c *cli) auditExport() *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use: "export", Short: "print the audit log as JSON Lines, and its head to stderr", Args: cobra.NoArgs,
		Example: "  alsbot audit export | gzip >audit.jsonl.gz",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if format != "jsonl" {
				return usageError{fmt.Errorf("--format: %q isn't an audit log format: use jsonl", format)}
			}

			cfg, err := c.loadWithoutSecrets()
			if err != nil {
				return err
			}

			out := &lastLineWriter{w: cmd.OutOrStdout()}
			if err := exportAudit(cmd.Context(), cfg, out); err != nil {
				return fmt.Errorf("exporting the audit log: %w. The output is incomplete", err)
			}

			if len(out.last) == 0 {
				show(cmd.ErrOrStderr(), "the audit log has no entry yet")
				return nil
			}

			head, err := auditlog.HeadOf(out.last)
			if err != nil {
				return err
			}

			show(cmd.ErrOrStderr(), "head "+head.String())
			return nil
		},
	}

	cmd.Flags().StringVar(&format, "format", "jsonl", "the output `format`; only jsonl (JSON Lines) is supported")
	return cmd
}

// exportAudit writes the audit log to out, through the bot or, if no bot runs, from a copy of the store.
func exportAudit(ctx context.Context, cfg *config.Config, out io.Writer) error {
	body, err := newBotClient(cfg.Admin.Socket).ask(ctx, http.MethodGet, "/audit/export", nil)
	if errors.Is(err, errNotRunning) {
		return withStoreCopy(cfg, func(st store.Store) error { return auditlog.ExportAudit(ctx, st, out) })
	}
	if err != nil {
		return err
	}

	_, err = io.Copy(out, body)
	return errors.Join(err, body.Close())
}

// lastLineWriter passes text on to w, and keeps the last complete line.
type lastLineWriter struct {
	w    io.Writer
	last []byte // last is the last complete line, without its newline.
	part []byte // part is the beginning of a line that hasn't ended yet.
}

// Write passes p on, and remembers the last line that a newline has ended.
func (lw *lastLineWriter) Write(p []byte) (int, error) {
	for _, c := range p {
		if c == '\n' {
			lw.last, lw.part = lw.part, lw.last[:0]
			continue
		}
		lw.part = append(lw.part, c)
	}
	return lw.w.Write(p)
}

// noteTrust records SSH host keys in the audit log before they are added to known_hosts, through the bot or else directly in the store.
// It does nothing before alsbot's first start, when no log exists.
func noteTrust(ctx context.Context, cfg *config.Config, addition trust.Addition) error {
	var done bool
	err := newBotClient(cfg.Admin.Socket).decode(ctx, http.MethodPost, "/audit/trusted", addition, &done)
	if !errors.Is(err, errNotRunning) {
		return err
	}

	if _, err := os.Stat(cfg.Store.Path); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return withIdleStore(cfg, func(st store.Store) error { return app.NoteIn(ctx, st, addition.Entry(app.LocalUser())) })
}
