package app

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"runtime/debug"
	"strings"
	"sync"

	"alsbot"
	"alsbot/bot/slackapi"
	"alsbot/internal/config"
)

// version is the commit, which the Makefile gets from git and sets at link time.
var version string

// Version returns the release and the commit, such as 1.0.0+fcf72885c1d0. Plans use it to detect an update, so a program that
// wasn't built from a clean commit also gets a hash of its binary.
var Version = sync.OnceValue(func() string { return versionOf(commit(), "/proc/self/exe") })

// commit returns the commit from the Makefile or else from Go's build information, with "-dirty" for a modified tree. It may return "".
func commit() (id string) {
	info, ok := debug.ReadBuildInfo()
	if version != "" || !ok {
		return version
	}

	for _, setting := range info.Settings {
		switch {
		case setting.Key == "vcs.revision":
			id = fmt.Sprintf("%.12s%s", setting.Value, id)
		case setting.Key == "vcs.modified" && setting.Value == "true":
			id += "-dirty"
		}
	}

	return id
}

// versionOf returns the version for a commit. If the commit is unknown or dirty, it appends a short hash of the file program.
func versionOf(commit, program string) string {
	if commit != "" && !strings.HasSuffix(commit, "-dirty") {
		return alsbot.Release() + "+" + commit
	}

	hash := sha256.New()
	if f, err := os.Open(program); err == nil {
		_, _ = io.CopyN(hash, f, 32<<10) // The start of the file contains Go's build ID, a hash of the rest.
		_ = f.Close()
	}
	return fmt.Sprintf("%s+%s.%.4x", alsbot.Release(), cmp.Or(commit, "build"), hash.Sum(nil))
}

// VersionHeader is the header in which a command line sends its version. A request without it is meant for any release.
const VersionHeader = "Alsbot-Version"

// onlyOwnRelease refuses the requests of a command line of another release, because releases don't share the socket's protocol.
func onlyOwnRelease(next http.Handler) http.Handler {
	ownRelease := alsbot.Release()

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		callerRelease, _, _ := strings.Cut(r.Header.Get(VersionHeader), "+")
		if callerRelease != "" && callerRelease != ownRelease {
			text := fmt.Sprintf("the running alsbot is version %s, but this command is version %s\n", ownRelease, callerRelease)
			respondText(w, http.StatusConflict, text)
			return
		}

		next.ServeHTTP(w, r)
	})
}

// Manifest returns the manifest of the Slack app for the config at path, or
// for the defaults if that file doesn't exist.
func Manifest(path string, environ []string) ([]byte, error) {
	command, mode := "/als", "socket"
	cfg, err := config.LoadWithoutSecrets(path, environ)
	switch {
	case err == nil:
		command, mode = cfg.Slack.Command, cfg.Slack.Mode
	case !errors.Is(err, os.ErrNotExist):
		return nil, err
	}
	return slackapi.Manifest(command, mode)
}
