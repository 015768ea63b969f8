package main

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"alsbot/app"
	"alsbot/internal/backup/copies"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/store"
)

// backup returns `alsbot backup`. Without a subcommand, it takes a backup now.
func (c *cli) backup() *cobra.Command {
	cmd := &cobra.Command{Use: "backup", Short: "take a backup now; also print or decrypt an archive",
		Long: "Take a backup now. On a terminal, alsbot asks first if there is no argument.\n" +
			"It takes @CLUSTER, --node HOST, --yes and --dry-run. `alsbot backups` lists the backups.\n" +
			"The subcommands print the archive of a backup, or decrypt a copy.",
		Example: "  alsbot backup @prod\n  alsbot backup --yes\n  alsbot backup cat k3v9t2m4qd >backup.tgz"}
	requireSubcommand(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		const asJSON = false
		if ask := newAsker(cmd, asJSON); ask.hasTerminal {
			if err := ask.agree(cmd.Context(), "Take a backup now?"); err != nil {
				return err
			}
		}
		// This sends the command `backup` to the running bot, and waits for its result.
		return c.runShort(cmd, []string{cmd.Name()}, shortFlags{wait: true})
	}

	cmd.AddCommand(c.backupCat(), c.backupDecrypt())
	return cmd
}

// backupCat returns `alsbot backup cat`, which writes a backup's archive to stdout. It fails afterwards if the SHA-256 is wrong.
func (c *cli) backupCat() *cobra.Command {
	var cluster string
	cmd := &cobra.Command{
		Use: "cat ID", Short: "write a backup's archive to stdout, and check its SHA-256", Args: cobra.ExactArgs(1),
		Example: `  alsbot backup cat k3v9t2m4qd >backup.tgz
  alsbot backup cat latest --cluster prod | tar -tz
  alsbot backup cat xq5j4nacgc | zstd -dcf | less`,
		ValidArgsFunction: c.completeNames(model.NamesBackup, ""),
		RunE: func(cmd *cobra.Command, args []string) error {
			out := cmd.OutOrStdout()
			if isTerminal(out) {
				return usageError{errors.New("an archive can't be shown on a terminal. Redirect the output: `alsbot backup cat ID >FILE`")}
			}

			cfg, err := c.loadWithoutSecrets()
			if err != nil {
				return err
			}
			if err := refuseGroup(cfg, cluster); err != nil {
				return err
			}

			clusterName := strings.TrimPrefix(cluster, "@")
			if args[0] == "latest" && clusterName == "" {
				if len(cfg.Clusters) != 1 {
					return usageError{errors.New("`latest` needs a cluster. Add `--cluster NAME`")}
				}
				clusterName = cfg.Clusters[0].Name
			}

			sum := sha256.New()
			p := startProgress(cmd.ErrOrStderr(), "reading the archive")
			errOut := p.above(cmd.ErrOrStderr())
			backup, err := catBackup(cmd.Context(), cfg, args[0], clusterName, io.MultiWriter(out, sum, p), errOut)
			p.end()
			if err != nil {
				return fmt.Errorf("reading backup %s: %w", args[0], err)
			}

			if got := hex.EncodeToString(sum.Sum(nil)); got != backup.SHA256 {
				return fmt.Errorf("this isn't the archive of backup %s: its SHA-256 is %s, but the recorded one is %s. "+
					"Do not use it. To read the next copy, run this again", args[0], got, backup.SHA256)
			}

			return nil
		},
	}

	c.oneClusterFlag(cmd, &cluster, "the backup's cluster")
	return cmd
}

// catBackup writes a backup's archive to out, and returns the backup's record. It asks the bot, which has the secrets for the copies.
// If no bot runs, it uses the store directly, and may print a warning to errOut.
func catBackup(ctx context.Context, cfg *config.Config, id, cluster string, out, errOut io.Writer) (backup runs.Backup, err error) {
	client := newBotClient(cfg.Admin.Socket)
	path := "/backups/" + url.PathEscape(id)
	query := "?" + url.Values{"cluster": {cluster}}.Encode()
	err = client.decode(ctx, http.MethodGet, path+query, nil, &backup)
	if errors.Is(err, errNotRunning) {
		err = withStoreForReading(ctx, cfg, errOut, func(st store.Store) error {
			if backup, err = app.FindBackup(ctx, st, id, cluster); err != nil {
				return err
			}
			return app.WriteBackup(ctx, st, cfg, app.LocalUser(), backup, out)
		})
		return backup, err
	}
	if err != nil {
		return backup, err
	}

	// Ask by ID, because `latest` may mean another backup by now.
	body, err := client.ask(ctx, http.MethodGet, "/backups/"+url.PathEscape(backup.Run)+"/archive"+query, nil)
	if err != nil {
		return backup, err
	}
	defer body.Close()

	if _, err := io.Copy(out, body); err != nil {
		return backup, fmt.Errorf("the archive ended early, and alsbot's log says why: %w", err)
	}
	return backup, nil
}

// backupDecrypt returns `alsbot backup decrypt`, which decrypts the copy of a backup with an age key. It needs no running bot.
func (c *cli) backupDecrypt() *cobra.Command {
	var cluster, identity string
	cmd := &cobra.Command{
		Use: "decrypt [FILE]", Short: "decrypt a backup copy from FILE or stdin, and write it to stdout", Args: cobra.MaximumNArgs(1),
		Example: "  alsbot backup decrypt --identity key.txt copy.tgz.age >backup.tgz",
		RunE: func(cmd *cobra.Command, args []string) error {
			out := cmd.OutOrStdout()
			if isTerminal(out) {
				return usageError{errors.New("an archive can't be shown on a terminal. Redirect the output: `alsbot backup decrypt FILE >ARCHIVE`")}
			}

			key, err := c.decryptionKeys(cluster, identity)
			if err != nil {
				return err
			}

			in := cmd.InOrStdin()
			if len(args) > 0 && args[0] != "-" {
				f, err := os.Open(args[0])
				if err != nil {
					return err
				}
				defer f.Close() //nolint:errcheck // it was only read
				in = f
			}

			if err := decrypt(in, key, out, cmd.ErrOrStderr()); err != nil {
				return fmt.Errorf("decrypting: %w", err)
			}
			return nil
		},
	}

	c.oneClusterFlag(cmd, &cluster, "the cluster whose backup.age_identity is the key")
	cmd.Flags().StringVar(&identity, "identity", "", "the key `file` from age-keygen; with this flag, alsbot needs no config")
	return cmd
}

// decrypt writes the decrypted content of in to out, and shows the progress on errOut.
func decrypt(in io.Reader, key string, out, errOut io.Writer) error {
	plain, err := copies.Decrypt(in, key)
	if err != nil {
		return err
	}

	p := startProgress(errOut, "decrypting")
	defer p.end()
	_, err = io.Copy(io.MultiWriter(out, p), plain)
	return err
}

// decryptionKeys returns the age keys to decrypt with, one in each line. They come from file if that is given. Otherwise they come from
// the config: from the named cluster, or from all clusters if cluster is "".
func (c *cli) decryptionKeys(cluster, file string) (string, error) {
	if file != "" {
		key, err := os.ReadFile(file)
		return string(key), err
	}

	cfg, err := c.loadWithoutSecrets()
	if err != nil {
		return "", err
	}
	if err := refuseGroup(cfg, cluster); err != nil {
		return "", err
	}

	named, _ := cfg.Cluster(strings.TrimPrefix(cluster, "@"))
	var keys []string
	for _, cl := range cfg.Clusters {
		key := cl.Backup.AgeIdentity.Reveal()
		isChosen := cluster == "" || cl.Name == named.Name
		if key != "" && isChosen {
			keys = append(keys, key)
		}
	}

	if len(keys) == 0 {
		return "", usageError{errors.New("there is no key. Name its file with --identity FILE, or set clusters[].backup.age_identity")}
	}
	return strings.Join(keys, "\n"), nil
}
