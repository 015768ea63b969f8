package app_test

import (
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
)

// novemberProgram asks for the audit log as the release of 2026-11-24 does, and prints the answer.
const novemberProgram = `package main

import ("io"; "net"; "os")

func main() {
	c, err := net.Dial("unix", os.Args[1])
	if err != nil {
		panic(err)
	}
	io.WriteString(c, "GET /audit HTTP/1.0\r\nUser-Agent: Go-http-client/1.1\r\n\r\n")
	io.Copy(os.Stdout, c)
}
`

// The same request gets a number or an object, as the program that sent it needs. The suite in test/releases covers callers whose
// program says nothing.
func TestAuditAnswersByTheCallersProgram(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string]string{"go.mod": "module alsbot/cmd/alsbot\n", "main.go": novemberProgram} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	build := exec.CommandContext(t.Context(), "go", "build", "-o", "november")
	build.Dir = dir
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	cfg := play(t)
	serve(t, cfg)
	client := socketClient(cfg)
	defer client.CloseIdleConnections()
	var found struct{ Entries int }
	if err := json.Unmarshal([]byte(becomes(t, client, "http://alsbot/audit", http.StatusOK)), &found); err != nil || found.Entries == 0 {
		t.Errorf("another program got %+v: %v", found, err)
	}
	out, err := exec.CommandContext(t.Context(), filepath.Join(dir, "november"), cfg.Admin.Socket).CombinedOutput()
	if err != nil || !regexp.MustCompile(`\r\n\r\n[1-9]\d*\n$`).Match(out) {
		t.Errorf("the program of November got %q: %v", out, err)
	}
}
