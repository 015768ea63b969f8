package main

import (
	"context"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"strconv"
	"syscall"

	"github.com/rogpeppe/go-internal/testscript"
)

// This file has the words about a real PostgreSQL and its dumps.

// cmdPostgres starts a server that listens only on a socket in a directory of its own.
// The superuser is admin, and needs no password. Every other user needs one.
func cmdPostgres(ts *testscript.TestScript, _ bool, _ []string) {
	st := stageOf(ts)
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb") // the pattern is well formed
	if len(found) == 0 {
		st.t.Fatal("PostgreSQL is not installed: run scripts/setup, which installs what the tests need")
	}
	// A socket's path must be short, and the server's user may have no access to the script's directory.
	dir, err := os.MkdirTemp("/tmp", "alsbot-postgres-")
	ts.Check(err)
	ts.Defer(func() { _ = os.RemoveAll(dir) })
	owner, data := serverAccount(ts, dir), filepath.Join(dir, "data")
	program := func(name string, args ...string) *exec.Cmd {
		cmd := exec.CommandContext(context.Background(), filepath.Join(filepath.Dir(found[0]), name), args...)
		cmd.Dir, cmd.Env = dir, []string{"LC_ALL=C"}
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: owner, Pdeathsig: syscall.SIGQUIT} // also if the tests are killed
		return cmd
	}
	if out, err := program("initdb", "--no-sync", "--auth=trust", "--username=admin", data).CombinedOutput(); err != nil {
		ts.Fatalf("initdb: %v\n%s", err, out)
	}
	ts.Check(os.WriteFile(filepath.Join(data, "pg_hba.conf"), []byte("local all admin trust\nlocal all all scram-sha-256\n"), 0o600))
	log, err := os.Create(ts.MkAbs("postgres.log"))
	ts.Check(err)
	defer log.Close()
	server := program("postgres", "-D", data, "-k", dir, "-h", "", "-F")
	server.Stdout, server.Stderr = log, log
	ts.Check(server.Start())
	ts.Defer(func() {
		_ = server.Process.Signal(syscall.SIGQUIT)
		_ = server.Wait() // it was told to quit
	})
	st.await(ts, "PostgreSQL to accept connections", func() bool { return program("pg_isready", "-h", dir, "-U", "admin").Run() == nil })
	ts.Setenv("PGHOST", dir)
	ts.Setenv("PGUSER", "admin")
}

// serverAccount gives the directory to nobody if the tests run as root, which PostgreSQL refuses
// to run as. It returns nil if the server can run as the user of the tests.
func serverAccount(ts *testscript.TestScript, dir string) *syscall.Credential {
	if os.Geteuid() != 0 {
		return nil
	}
	nobody, err := user.Lookup("nobody")
	ts.Check(err)
	uid, err := strconv.ParseUint(nobody.Uid, 10, 31)
	ts.Check(err)
	gid, err := strconv.ParseUint(nobody.Gid, 10, 31)
	ts.Check(err)
	ts.Check(os.Chown(dir, int(uid), int(gid)))
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
}

// cmdBackupID reads an ID from the list that the run requested last has printed.
func cmdBackupID(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 1 {
		ts.Fatalf("usage: backup-id FILE")
	}
	cmdEnded(ts, false, []string{"succeeded"})
	list := stageOf(ts).record(ts).Verdict.Report
	row := regexp.MustCompile(`(?m)^(\w+) .* ` + regexp.QuoteMeta(args[0]) + `$`).FindStringSubmatch(list)
	if row == nil {
		ts.Fatalf("the list doesn't have %s:\n%s", args[0], list)
	}
	ts.Setenv("BACKUP", row[1])
}
