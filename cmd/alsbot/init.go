package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"alsbot/app/setup/firstconfig"
	"alsbot/internal/config"
	"alsbot/internal/text/hostform"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// initOptions are the flags that `alsbot init` and `alsbot setup` share.
type initOptions struct {
	inventory, core, name, sshConfig string
}

// init returns `alsbot init`, which writes a first config for the named hosts. It never overwrites a file.
func (c *cli) init() *cobra.Command {
	var opts initOptions
	cmd := &cobra.Command{
		Use: "init [HOST…]", Short: "write a first config for hosts that you can reach with ssh", Args: cobra.ArbitraryArgs,
		Long: "Write a small config, as ./config.yaml or at --config. An existing file is never overwritten.\n" +
			"HOST is what you would give ssh, such as web1 or deploy@10.0.0.5, or a range such as 'web[01:20]'.\n" +
			"alsbot asks `ssh -G` for each host's address, port, user, keys, known hosts and bastions. It connects to no host.\n" +
			"With --inventory, it also asks `ansible-config`, so run it in the directory where you run Ansible.",
		Example: `  alsbot init web1 web2 db1
  ansible-inventory -i hosts.ini --list | alsbot init --inventory -
  alsbot init --als helion@10.0.0.10`,
		RunE: func(cmd *cobra.Command, args []string) error {
			path := localConfig // The system's config belongs to the service, which can't use a person's keys.
			if cmd.Flags().Changed("config") {
				path = c.path
			}
			if err := opts.write(cmd, path, args); err != nil {
				return usageError{err}
			}
			return nil
		},
	}

	opts.addFlags(cmd, "servers")
	return cmd
}

// addFlags adds the options as flags to cmd. usualName is the cluster's default name, for the help of --name.
func (o *initOptions) addFlags(cmd *cobra.Command, usualName string) {
	cmd.Flags().StringVar(&o.inventory, "inventory", "",
		"take the hosts and their groups from this `file` of ansible-inventory --list, or from -")
	cmd.Flags().StringVar(&o.core, "als", "", "add the ALS or Stackato cluster whose core is this `host`")
	cmd.Flags().StringVar(&o.name, "name", "", "the `name` of the cluster: "+usualName+", or als with --als")
	cmd.Flags().StringVar(&o.sshConfig, "ssh-config", "", "read this `file` in place of ~/.ssh/config")
}

// write writes a new config for the hosts at path, and prints the next steps.
func (o initOptions) write(cmd *cobra.Command, path string, hosts []string) error {
	if _, err := os.Lstat(path); err == nil {
		return errExists(path)
	}
	paths, err := pathsBeside(path)
	if err != nil {
		return err
	}

	draft := &firstconfig.Draft{}
	wanted, err := o.wanted(cmd, draft, hosts)
	if err != nil {
		return err
	}
	if err := o.resolve(cmd, draft, wanted, &firstconfig.SSH{ConfigFile: o.sshConfig}); err != nil {
		return err
	}

	if err := writeNewConfig(path, draft.Text(paths)); err != nil {
		return err
	}

	show(cmd.OutOrStdout(), nextSteps(path, draft))
	return nil
}

// resolve asks ssh how to reach the hosts, and adds them to the draft. It prints the draft's notes on the settings that alsbot can't
// take over, even after an error.
func (o initOptions) resolve(cmd *cobra.Command, draft *firstconfig.Draft, wanted []firstconfig.Wanted, ssh *firstconfig.SSH) error {
	err := draft.Add(cmd.Context(), ssh, strings.TrimPrefix(o.name, "@"), wanted)
	for _, note := range draft.Notes() {
		show(cmd.ErrOrStderr(), "note: "+note+".")
	}
	return err
}

func errExists(path string) error {
	return advisedError{fmt.Errorf("%s exists already, and alsbot init overwrites nothing", path),
		"Edit that file, or name another one with --config"}
}

// wanted returns the hosts that the person wants in a new config. They come from the arguments hosts, from an Ansible inventory, and from
// --als, which names the main node (core) of an ALS cluster.
func (o initOptions) wanted(cmd *cobra.Command, draft *firstconfig.Draft, hosts []string) (wanted []firstconfig.Wanted, err error) {
	if len(hosts) == 0 && o.inventory == "" && o.core == "" {
		return nil, advisedError{errors.New("no host is named"),
			"Name them as you do for ssh: `alsbot init web1 web2`. Or use --inventory or --als"}
	}

	parsed, err := hostform.ParseAll(hosts)
	if err != nil {
		return nil, err
	}
	for _, h := range parsed {
		wanted = append(wanted, firstconfig.Wanted{Host: h})
	}

	if o.inventory != "" {
		listed, err := readInventory(cmd.Context(), cmd.InOrStdin(), draft, o.inventory)
		if err != nil {
			return nil, err
		}
		wanted = append(wanted, listed...)
	}

	if o.core != "" {
		core, err := hostform.ParseOne(o.core)
		if err != nil {
			return nil, fmt.Errorf("--als %q %w", o.core, err)
		}
		wanted = append(wanted, firstconfig.Wanted{Host: core, IsCore: true})
	}

	return wanted, nil
}

// readInventory reads the hosts from the output of `ansible-inventory --list`, in the file at path or, if path is "-", on stdin.
func readInventory(ctx context.Context, stdin io.Reader, draft *firstconfig.Draft, path string) ([]firstconfig.Wanted, error) {
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return nil, fmt.Errorf("reading the inventory: %w", err)
		}
		defer file.Close() //nolint:errcheck // The file is only read.
		stdin = file
	}

	wanted, err := draft.ReadInventory(stdin, draft.AskAnsible(ctx, path))
	if err != nil {
		return nil, fmt.Errorf("--inventory %s %w", path, err)
	}
	return wanted, nil
}

// pathsBeside returns the paths of the store and the socket for a new config at configPath. They are in the config's directory,
// except for the system's config, because the service can write only to its own two directories.
func pathsBeside(configPath string) (firstconfig.Paths, error) {
	configPath, err := filepath.Abs(configPath)
	if err != nil {
		return firstconfig.Paths{}, err
	}
	if configPath == systemConfig {
		return firstconfig.Paths{Store: firstconfig.StoreFile, Socket: firstconfig.SocketFile}, nil
	}

	dir := filepath.Dir(configPath)
	paths := firstconfig.Paths{Store: filepath.Join(dir, "alsbot.db"), Socket: filepath.Join(dir, "alsbot.sock")}

	// With a shared store, each config would treat the clusters of the other as removed.
	if _, err := os.Lstat(paths.Store); err == nil {
		return paths, advisedError{fmt.Errorf("%s has the store of another config", dir),
			"Run this in another directory, or move alsbot.db away"}
	}
	return paths, nil
}

// writeNewConfig writes text to a file that doesn't exist yet, if alsbot accepts the text as a config. A crash leaves no partial file.
func writeNewConfig(path string, text []byte) error {
	draft, err := os.CreateTemp(filepath.Dir(path), ".alsbot-init-")
	if err != nil {
		return advisedError{fmt.Errorf("%s can't be written: %w", path, errors.Unwrap(err)),
			"Create its directory, or name a file in a directory of your own with --config"}
	}
	defer os.Remove(draft.Name()) //nolint:errcheck // The config has its own name by then.

	_, err = draft.Write(text)
	if err := errors.Join(err, draft.Sync(), draft.Close()); err != nil {
		return fmt.Errorf("writing %s: %w", path, err)
	}
	if _, err := config.Load(draft.Name(), nil); err != nil {
		return fmt.Errorf("nothing was written: %s", strings.ReplaceAll(err.Error(), draft.Name(), path))
	}

	err = os.Link(draft.Name(), path) // Unlike a rename, a link never replaces a file.
	if errors.Is(err, os.ErrExist) {
		return errExists(path)
	}
	return err
}

// nextSteps returns what `alsbot init` prints after it wrote the config at path. The text ends with the commands that accept unknown
// host keys, start alsbot, and ask it a first question.
func nextSteps(path string, draft *firstconfig.Draft) string {
	program := "alsbot"
	if path != chooseConfig(localConfig, systemConfig) {
		program += " --config " + shell.Quote(path)
	}

	lines := []string{"Wrote " + path + ": " + prose.Visible(draft.Summary()) + "."}
	clusters, sentences := draft.Untrusted()
	for i, name := range clusters {
		lines = append(lines, "", sentences[i]+" Compare and accept the keys first:", "  "+program+" trust "+name)
	}

	start := program + " serve"
	if path == systemConfig {
		lines = append(lines, "",
			"The service runs as the user alsbot, who must be able to read this file and its keys: see docs/reference/by-hand.md.")
		start = "systemctl enable --now alsbot"
	}

	lines = append(lines, "",
		"Start alsbot, and ask it from a second terminal in this directory:",
		"  "+start,
		"  "+program+" do "+draft.FirstCommand())
	return strings.Join(lines, "\n")
}
