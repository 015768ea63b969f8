//go:build full

package deploy_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"go.yaml.in/yaml/v3"

	"alsbot/sim/faraway"
	"alsbot/sim/sweep"
)

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// maxExposure is the most that the unit may leave open, as systemd-analyze
// counts it: 0 is closed, 10 is a plain service of root.
const maxExposure = 2.0

func TestTheUnitIsClosed(t *testing.T) {
	need(t, "systemd-analyze")
	out, err := exec.Command("systemd-analyze", "security", "--offline=true", "--no-pager", "alsbot.service").CombinedOutput()
	found := regexp.MustCompile(`exposure level for alsbot.service: ([0-9.]+)`).FindSubmatch(out)
	if err != nil || found == nil {
		t.Fatalf("systemd-analyze: %v\n%s", err, out)
	}
	if level, err := strconv.ParseFloat(string(found[1]), 64); err != nil || level > maxExposure {
		t.Errorf("the exposure is %s, %v; the limit is %v\n%s", found[1], err, maxExposure, out)
	}
}

// parse reads all documents of a YAML file.
func parse(t *testing.T, path string) (docs []map[string]any) {
	t.Helper()
	for dec := yaml.NewDecoder(strings.NewReader(read(t, path))); ; {
		var doc map[string]any
		if err := dec.Decode(&doc); errors.Is(err, io.EOF) {
			return docs
		} else if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		docs = append(docs, doc)
	}
}

// alsbotWith returns a command of alsbot with a config of a container: its
// directories are moved to one of the test's, where the secrets are.
func alsbotWith(t *testing.T, config string, args ...string) *exec.Cmd {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"config.yaml": strings.NewReplacer("/run/alsbot", dir, "/var/lib/alsbot", dir, "/etc/alsbot", dir).Replace(config),
		"app_token":   "xapp-1", "bot_token": "xoxb-1", "id_ecdsa": "", "id_ed25519": "", "etcd_password": "secret",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.Command(program(t), append(args, "--config", "config.yaml")...)
	cmd.Dir = dir
	cmd.Env = []string{"CREDENTIALS_DIRECTORY=" + dir, "ALSBOT_STORE__PATH=alsbot.db", "ALSBOT_ADMIN__SOCKET=alsbot.sock"}
	return cmd
}

func accepted(t *testing.T, config string) {
	t.Helper()
	config = strings.NewReplacer("xapp-example", "xapp-1", "xoxb-example", "xoxb-1").Replace(config)
	if out, err := alsbotWith(t, config, "check").CombinedOutput(); err != nil {
		t.Errorf("alsbot check: %v\n%s", err, out)
	}
}

// systemd doesn't restart alsbot after status 2, with which a Go program ends
// that crashes. In the environment of the unit it dies of a signal.
func TestTheUnitRestartsAfterACrash(t *testing.T) {
	sweep.Nightly(t)
	env := regexp.MustCompile(`(?m)^Environment=(.*)$`).FindStringSubmatch(read(t, "alsbot.service"))
	if env == nil {
		t.Fatal("the unit sets no environment")
	}
	cmd := alsbotWith(t, faraway.Schedules(read(t, "../config.example.yaml")), "serve")
	cmd.Env = append(cmd.Env, env[1], "ALSBOT_ADMIN__LISTEN=127.0.0.1:0", "ALSBOT_SLACK__API_URL=http://127.0.0.1:1/")
	log, err := cmd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if _, err := log.Read(make([]byte, 1)); err != nil { // it has begun
		t.Error(err)
	}
	if err := cmd.Process.Signal(syscall.SIGABRT); err != nil {
		t.Error(err)
	}
	said, _ := io.ReadAll(log)
	err = cmd.Wait()
	if status, ok := cmd.ProcessState.Sys().(syscall.WaitStatus); !ok || !status.Signaled() {
		t.Errorf("a crash ends with: %v\n%s", err, said)
	}
}

func TestKubernetes(t *testing.T) {
	sweep.Nightly(t)
	for file, kind := range map[string]string{"kubernetes.yaml": "StatefulSet", "kubernetes-etcd.yaml": "Deployment"} {
		t.Run(kind, func(t *testing.T) { kubernetes(t, file, kind) })
	}
}

func kubernetes(t *testing.T, file, kind string) {
	docs := parse(t, file)
	var kinds []string
	for _, doc := range docs {
		kinds = append(kinds, doc["kind"].(string))
	}
	if !slices.Equal(kinds, []string{"ConfigMap", "Service", kind}) {
		t.Fatalf("the kinds are %v", kinds)
	}
	var pod struct {
		Spec struct {
			Template struct {
				Spec struct {
					Containers, InitContainers []struct{ VolumeMounts []struct{ Name string } }
					Volumes                    []struct{ Name string }
				}
			}
			VolumeClaimTemplates []struct{ Metadata struct{ Name string } }
		}
	}
	again, err := json.Marshal(docs[2])
	if err == nil {
		err = json.Unmarshal(again, &pod)
	}
	if err != nil {
		t.Fatal(err)
	}
	var there []string
	for _, v := range pod.Spec.VolumeClaimTemplates {
		there = append(there, v.Metadata.Name)
	}
	for _, v := range pod.Spec.Template.Spec.Volumes {
		there = append(there, v.Name)
	}
	for _, c := range append(pod.Spec.Template.Spec.Containers, pod.Spec.Template.Spec.InitContainers...) {
		for _, m := range c.VolumeMounts {
			if !slices.Contains(there, m.Name) {
				t.Errorf("there is no volume %s", m.Name)
			}
		}
	}
	accepted(t, docs[0]["data"].(map[string]any)["config.yaml"].(string))
}

func TestCompose(t *testing.T) {
	service := parse(t, "compose.yaml")[0]["services"].(map[string]any)["alsbot"].(map[string]any)
	if service["read_only"] != true {
		t.Error("the root of the container can be written to")
	}
	// podman refuses uid= on a tmpfs, and without it only root could write there.
	volumes := parse(t, "compose.yaml")[0]["volumes"].(map[string]any)
	for name, dir := range map[string]string{"state": "/var/lib/alsbot", "run": "/run/alsbot"} {
		_, declared := volumes[name]
		if !declared || !slices.Contains(service["volumes"].([]any), any(name+":"+dir)) || service["tmpfs"] != nil {
			t.Errorf("%s isn't the named volume %s", dir, name)
		}
		if !strings.Contains(read(t, "Containerfile"), "--chown=10001:10001 /empty "+dir+"\n") {
			t.Errorf("the image doesn't give %s to alsbot's user", dir)
		}
	}
	build := service["build"].(map[string]any)
	if _, err := os.Stat(filepath.Join(build["context"].(string), build["dockerfile"].(string))); err != nil {
		t.Error(err)
	}
}

// Every command in the Containerfile is one that alsbot takes, and the image
// that builds it has the Go version of go.mod.
func TestContainerfile(t *testing.T) {
	sweep.Nightly(t)
	text := read(t, "Containerfile")
	goVersion := regexp.MustCompile(`(?m)^go (\d+\.\d+)`).FindStringSubmatch(read(t, "../go.mod"))[1]
	for _, want := range []string{"golang:" + goVersion + " AS build\n", "\nFROM scratch\n", "\nUSER 10001:10001\n", "\nHEALTHCHECK "} {
		if !strings.Contains(text, want) {
			t.Errorf("there is no %q", want)
		}
	}
	alsbot := program(t)
	commands := regexp.MustCompile(`(?m)^(?:HEALTHCHECK .*)?CMD (\[.*\])$`).FindAllStringSubmatch(text, -1)
	if len(commands) != 2 {
		t.Fatalf("the commands are %v", commands)
	}
	for _, c := range commands {
		var argv []string
		if err := json.Unmarshal([]byte(c[1]), &argv); err != nil {
			t.Fatalf("%s: %v", c[1], err)
		}
		argv = append(slices.DeleteFunc(argv, func(s string) bool { return s == "/usr/bin/alsbot" }), "--help")
		if out, err := exec.Command(alsbot, argv...).CombinedOutput(); err != nil || !bytes.Contains(out, []byte("alsbot "+argv[0])) {
			t.Errorf("alsbot %v: %v\n%s", argv, err, out)
		}
	}
	accepted(t, read(t, "../config.example.yaml"))
}
