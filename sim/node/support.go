package node

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"
)

func supportCommands() []command {
	const formats = ", -j --json, -y --yaml"
	return []command{
		{words: "history", options: "-n --node=IP, -j --json", run: (*kato).history},
		{words: "inspect", options: "-v --verbose", args: "[all|list|group <group>|tests <test>...]", max: -1, run: (*kato).inspect},
		{words: "report", options: "-c --cluster, -n --node=IP, -v --verbose", run: (*kato).report},
		{words: "log drain status", options: "-n --not-running" + formats, args: "[<drain>...]", max: -1, run: (*kato).drains},
		{words: "log drain list", options: "-j --json, -y --yaml", run: (*kato).drains},
	}
}

func (k *kato) history() int {
	events := slices.Clone(k.s.History)
	if node := k.flags["node"]; node != "" {
		events = slices.DeleteFunc(events, func(e Event) bool { return e.Node != node })
	}
	if k.s.Foreign {
		k.foreignHistory(events)
		return 0
	}
	if k.has("json") {
		k.out.json(events)
		return 0
	}
	for _, e := range events {
		k.out.line("%s  %s  %s (%s)", e.Time.UTC().Format(time.DateTime), e.Node, e.Command, e.Status)
	}
	return 0
}

// report writes a real archive. The node's /tmp is in the node's directory.
func (k *kato) report() int {
	file := filepath.Join(k.root, "tmp", "stackato-report.tgz")
	k.out.heading("Collecting logs and configuration")
	if !k.dry {
		if err := k.writeReport(file); err != nil {
			return k.fail("%s", err)
		}
	}
	k.out.line("Report written to %s", file)
	return 0
}

func (k *kato) writeReport(file string) error {
	f, err := os.Create(file)
	if err != nil {
		return fmt.Errorf("writing the report: %w", err)
	}
	zip := gzip.NewWriter(f)
	out := tar.NewWriter(zip)
	log, err := os.ReadFile(filepath.Join(k.root, "home", "helion", "logs", "kato.log"))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("writing the report: %w", err)
	}
	return errors.Join(
		addDir(out, "stackato-report/"),
		addFile(out, "stackato-report/version", k.s.Nodes[k.node].Version+"\n"),
		addFile(out, "stackato-report/logs/kato.log", string(log)),
		addFile(out, "stackato-report/config.yml", yamlOf(k.s.tree(), "")),
		out.Close(), zip.Close(), f.Close())
}

// drains prints in colour, as the real command does even without a terminal.
func (k *kato) drains() int {
	if k.has("json") {
		k.out.json(map[string]any{"builtin.apptail": map[string]any{k.s.Core: map[string]any{"name": "RUNNING", "rev": 3, "error": ""}}})
		return 0
	}
	if !k.has("not-running") {
		k.out.line("%-20s\t%s\t%s[%d]", "appdrain.1.mine", k.s.Core, "RUNNING", 53)
		k.out.line("%-20s\t%s\t%s[%d]", "builtin.apptail", k.s.Core, "RUNNING", 3)
	}
	k.out.line("%-20s\t%s\t%s[%d]\t%s", "appdrain.1.mydrain", k.s.Core, "RETRYING", 75, "\x1b[31minvalid port 3424252\x1b[0m")
	return 0
}
