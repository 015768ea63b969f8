// Command alsdemo runs alsbot on a simulated cluster and a simulated Slack
// workspace: one command, no account, no root, no network. The bot is the
// product's own code, in a process of its own that can be killed.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"alsbot/app"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/jobs"
	"alsbot/jobs/builtin"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
	"alsbot/store"
)

func main() {
	node.Main()
	store.CheckMain()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, os.Args[1:]); err != nil {
		fmt.Fprintf(os.Stderr, "alsdemo: %v\n", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	switch {
	case len(args) == 2 && args[0] == "bot":
		return bot(ctx, args[1])
	case len(args) == 1 && args[0] == "commands":
		_, err := fmt.Print(grammar.Markdown(builtin.Operations))
		return err
	}
	flags := flag.NewFlagSet("alsdemo", flag.ContinueOnError)
	listen := flags.String("listen", "127.0.0.1:8080", "where the page is served; loopback only")
	replicas := flags.Bool("replicas", false, "run three bots on an etcd of three members, which has to be installed")
	profile := flags.String("profile", node.ALS13, "the cluster's kato: als10, als11 or als13")
	foreign := flags.Bool("foreign", false, "have kato print in layouts that alsbot doesn't know")
	if err := flags.Parse(args); errors.Is(err, flag.ErrHelp) {
		return nil
	} else if err != nil {
		return err
	}
	return demo(ctx, scene.Options{Listen: *listen, Profile: *profile, Foreign: *foreign, Extra: extra}, *replicas)
}

// bot runs alsbot serve. The demo starts it as a process of its own.
func bot(ctx context.Context, path string) error {
	cfg, err := config.Load(path, os.Environ(), jobs.CheckCommands)
	if err != nil {
		return err
	}
	log := slog.New(slog.NewTextHandler(os.Stderr, nil))
	load := func() (*config.Config, error) { return config.Load(path, os.Environ(), jobs.CheckCommands) }
	r := &app.Reloader{Load: load, Log: log, Running: cfg}
	return r.Run(ctx, func(ctx context.Context) error {
		how := app.Start{Reload: r.Reload}
		if err := how.StandBy(ctx, cfg, log); ctx.Err() != nil {
			return nil
		} else if err != nil {
			return err
		}
		a, err := app.New(cfg, log, how)
		if err != nil {
			return err
		}
		r.Serves(a)
		return a.Run(ctx)
	})
}

// pace is how long one task of the simulated kato takes: a patch takes twelve, time enough to kill the bot.
const pace = time.Second

// monitoring has an invented licence key.
const monitoring = "monitoring: {newrelic: {license_key: demodemodemodemodemodemodemodemodemodemo}}"

// extra is added to the config that the scene writes for the bot.
const extra = monitoring + `
schedules:
  - {name: image-check, cluster: web, cron: "0 6 * * *", timezone: UTC, command: stacks status}
approval: {break_glass: [restart]}
watch: {every: 10s}
notices: [{channel: ` + scene.Elsewhere + `, owners_of: [prod]}]
`

// demo runs the scene, of which the caller has chosen the address, the kato and the additions to the config.
func demo(ctx context.Context, chosen scene.Options, replicas bool) error {
	return withDemo(ctx, chosen, replicas, func(d *director) {
		fmt.Print(d.welcome())
		<-ctx.Done()
		fmt.Println("\nThe demo has ended. It leaves no files behind.")
	})
}

// withDemo starts the demo and calls use when the demo is ready. Afterwards it stops the demo and removes its files.
func withDemo(ctx context.Context, chosen scene.Options, replicas bool, use func(*director)) error {
	dir, err := os.MkdirTemp("", "alsdemo-")
	if err != nil {
		return fmt.Errorf("making the demo's directory: %w", err)
	}
	defer os.RemoveAll(dir) //nolint:errcheck // the temporary directory's own business
	d := &director{dir: dir}
	if replicas {
		if err := d.startReplicas(ctx); err != nil {
			return err
		}
	}
	// Reads answer in the channel. A private answer with a long output would send a newcomer to a direct message.
	d.scene, err = scene.Start(scene.Options{
		Dir: dir, Listen: chosen.Listen, Profile: chosen.Profile, Foreign: chosen.Foreign, Patience: chosen.Patience,
		Pace: pace, Extra: withPatchWeek(chosen.Extra), Web: true, WebStaging: true, Sources: true, Database: true, Stacks: true,
		Stages: true, Suggest: suggest, Controls: d.controls(), Hints: sharedHints, Paths: paths,
	})
	if errors.Is(err, syscall.EADDRINUSE) {
		return fmt.Errorf("%s is in use: choose another address, as in `alsbot demo --listen 127.0.0.1:8081` "+
			"or make demo DEMO='--listen 127.0.0.1:8081': %w", chosen.Listen, err)
	}
	if err != nil {
		return err
	}
	defer d.scene.Close() //nolint:errcheck // nothing is left to lose
	err = errors.Join(d.stockPackages(), d.replaceLibrary(), d.publishWiki(goodWiki), d.fitHandbook(), d.setPace(0), d.setNight(firstLead))
	if err != nil {
		return err
	}
	if err := d.start(ctx); err != nil {
		return err
	}
	defer d.kill()
	if err := errors.Join(d.opening(ctx), d.setPace(pace)); err != nil && ctx.Err() == nil {
		fmt.Fprintf(os.Stderr, "alsdemo: the first conversation didn't end: %v\n", err)
	}
	use(d)
	return nil
}

// suggest completes the last word under the message field, as a shell would.
func suggest(text string) (out []workspace.Suggestion) {
	done := text[:strings.LastIndex(text, " ")+1]
	values := func(_ model.ValueKind, names model.Named) []grammar.Suggestion {
		return map[model.Named][]grammar.Suggestion{model.NamesCluster: {
			{Text: "prod", Help: "an ALS cluster"}, {Text: "prod-us", Help: "an ALS cluster in a second region"},
			{Text: "staging", Help: "an ALS cluster that needs no approval"}, {Text: "web", Help: "three plain Ubuntu hosts"},
			{Text: "web-staging", Help: "a plain Ubuntu host that needs no approval"},
			{Text: "production", Help: "the group of prod and prod-us"}, {Text: "all", Help: "the group of all clusters"}}}[names]
	}
	for _, s := range grammar.CompleteWord(strings.Fields(done), text[len(done):], builtin.Operations, values) {
		out = append(out, workspace.Suggestion{Text: done + s.Text, Help: s.Help})
	}
	return out[:min(len(out), 12)]
}
