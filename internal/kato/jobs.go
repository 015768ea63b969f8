package kato

import (
	"path"
	"slices"
	"strconv"
	"strings"
)

// Job is a running kato command that changes the cluster.
type Job struct {
	PID     int
	Command string // Command is the start of the command line, such as "patch install".
}

// jobWords are the kato commands that interfere with each other.
var jobWords = []string{"data export", "data import", "data repair", "node upgrade", "node retire", "node remove", "node attach",
	"node detach", "node migrate", "node reset", "process restart", "patch install", "patch reinstall", "patch revert", "patch update",
	"patch reset", "relocate", "role add", "role remove", "start", "stop", "restart"}

// ReadJobs finds kato's jobs in the output of `ps -o pid= -o args=`. kato is a
// Ruby program: it is listed by itself or behind its interpreter.
func ReadJobs(out []byte) (jobs []Job, err error) {
	err = readLines(out, "the list of processes", func(line string) bool {
		words := strings.Fields(line)
		if len(words) < 2 {
			return false
		}

		pid, err := strconv.Atoi(words[0])
		if err != nil || pid <= 0 {
			return false
		}

		if command := jobOf(words[1:]); command != "" && !slices.ContainsFunc(jobs, func(j Job) bool { return j.Command == command }) {
			jobs = append(jobs, Job{pid, command})
		}
		return true
	})

	return jobs, err
}

// jobOf returns the job that a command line runs, or "".
func jobOf(argv []string) string {
	at := slices.IndexFunc(argv, func(w string) bool { return path.Base(w) == "kato" })
	by := path.Base(argv[0])
	interpreted := by == "sh" || by == "bash" || strings.HasPrefix(by, "ruby")
	if at < 0 || at > 0 && !interpreted || slices.Contains(argv, "--status") {
		return ""
	}

	line := strings.Join(argv[at+1:], " ") + " "
	i := slices.IndexFunc(jobWords, func(job string) bool { return strings.HasPrefix(line, job+" ") })
	if i < 0 {
		return ""
	}
	return jobWords[i]
}
