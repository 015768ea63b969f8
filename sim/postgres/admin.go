package postgres

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file has the programs that list, create and start servers.

func (c *Call) listClusters() error {
	state := "down"
	if On(c.Root).has(pidFile) {
		state = "online"
	}
	if !c.has("-h") {
		c.say("Ver Cluster Port Status Owner Data directory Log file")
	}
	c.say("15 main 5432 %s postgres %s %s", state, c.Root+dataDir, c.Root+logFile)
	return nil
}

func (c *Call) initdb() error {
	dir := c.value("-D")
	if dir == "" {
		return errors.New("no data directory specified")
	}
	if entries, _ := os.ReadDir(dir); len(entries) > 0 { // The directory needn't exist.
		return fmt.Errorf("directory %q exists but is not empty", dir)
	}
	return Server{dir}.create()
}

// control is `pg_ctl start`, for a server that has its socket in the directory that follows -k.
func (c *Call) control() error {
	s, options := Server{c.value("-D")}, strings.Fields(c.value("-o"))
	sockets := slices.Index(options, "-k") + 1
	switch {
	case !slices.Contains(c.operands, "start") || sockets == 0 || sockets == len(options):
		return errUnsimulated
	case !s.has(contentsFile):
		return fmt.Errorf("directory %q is not a database cluster directory", s.dir)
	}
	return errors.Join(os.Symlink(s.dir, filepath.Join(options[sockets], socketLink)), s.Start())
}

// showSetting is `postgres -C NAME`. Every setting has its default.
func (c *Call) showSetting() error {
	value, known := map[string]string{"shared_preload_libraries": "", "session_preload_libraries": "", "dynamic_library_path": "$libdir",
		"max_locks_per_transaction": "64", "max_stack_depth": "2048"}[c.value("-C")]
	if !known {
		return fmt.Errorf("unrecognized configuration parameter %q", c.value("-C"))
	}
	c.say("%s", value)
	return nil
}
