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

// ReadJobs finds the running kato commands that change the cluster, such as "patch install", in the output of `ps -o pid= -o args=`.
// It returns only the first process of each command.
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

		command := jobOf(words[1:])
		isListed := slices.ContainsFunc(jobs, func(job Job) bool { return job.Command == command })
		if command != "" && !isListed {
			jobs = append(jobs, Job{PID: pid, Command: command})
		}
		return true
	})

	return jobs, err
}

// jobOf returns the kato command that a process runs, such as "patch install", if it is one of jobWords, which interfere with each other.
// Otherwise it returns "". argv is the command line of the process, and must not be empty.
func jobOf(argv []string) string {
	katoIndex := slices.IndexFunc(argv, func(word string) bool { return path.Base(word) == "kato" })
	// With --status, a command only reads.
	if katoIndex < 0 || slices.Contains(argv, "--status") {
		return ""
	}

	// kato is a Ruby program, so ps lists it by itself or after its interpreter. After any other program, it is only an argument.
	program := path.Base(argv[0])
	isInterpreter := program == "sh" || program == "bash" || strings.HasPrefix(program, "ruby")
	if katoIndex > 0 && !isInterpreter {
		return ""
	}

	arguments := strings.Join(argv[katoIndex+1:], " ") + " "
	for _, job := range jobWords {
		if strings.HasPrefix(arguments, job+" ") {
			return job
		}
	}
	return ""
}
