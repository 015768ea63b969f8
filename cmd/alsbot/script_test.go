package main

import (
	"flag"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"alsbot/app"
	"alsbot/internal/backup/copies/s3test"
	"alsbot/sim/faraway"
	"alsbot/sim/loopback"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
	"alsbot/store"
	"alsbot/store/etcdtest"
)

// The scripts in test/testdata read like the channel. Each script has a cluster, a
// workspace, and alsbot as a process of its own, which the script can kill.
//
// The scene and the bot:
//
//	scene [als10|als11|als13] [http] [fresh] [outsiders] [foreign] [version=V] [shape=A|B|C] [user=U]
//	                                   start the cluster and the workspace; extra.yaml is added to the config; fresh adds
//	                                   @fresh, a second cluster on which nothing is set up; outsiders adds gus, a guest, and
//	                                   sue of another organization, to the people and to every group; with foreign, kato
//	                                   prints every layout that the simulator invented in a second style
//	scene hosts size=N                 @web has the hosts web1 to webN
//	scene hosts sources                the hosts of @web back up their /srv/shop
//	scene hosts stacks                 web1 and web2 run the stack wiki in version 2.4.0, web3 runs uptime, and stacks are backed up
//	scene hosts, scene web             @web, with the plain hosts web1 to web3, is the only cluster, and $CHANNEL is #web; or it
//	                                   stands beside @prod. Words about nodes take a host's name for IP
//	cluster prod|fresh|web             choose the cluster that the words about nodes and kato mean from now on
//	bot-env KEY=VALUE                  set an environment variable of the bot, before start
//	start [FLAG…] | crash | halt       start the bot; kill it with SIGKILL; stop it with SIGTERM
//	use-etcd                           give the bot an etcd for its store, before start
//	use-s3 [locked]                    give the bot an S3 server with the bucket als, before start; locked, it deletes nothing
//	s3-class CLASS                     move the copies and snapshots in that bucket to a storage class, such as GLACIER
//	stand-by                           start a second replica, which stands by, in the directory standby; in HTTP mode, Slack
//	                                   calls that one from now on
//	take-over                          wait until the second replica serves; from now on it is the bot
//	sshd NAME|IP [signed-by=KEY] [OPTION=VALUE…]
//	                                   start a real sshd with its files in sshd-NAME. With a node's IP, it takes that node's place
//	                                   in the config; else it is a bastion at $NAME. KEY signs its host certificate
//	ssh-agent                          start a real ssh-agent for the script and the bot, before start
//	alsbot ARG…                        run the command line, in the directory of the scene's config.yaml
//	exits STATUS PROGRAM ARG…          run a program, such as alsbot, which has to end with this status
//
// What people do:
//
//	say PERSON TEXT                    type TEXT in #prod or $CHANNEL; $RUN is set to the run that it becomes
//	press PERSON BUTTON                press a button of the newest message that has it, in $CHANNEL or in any channel
//	give-reason PERSON [TEXT]          submit the modal that asks for a reason
//	use PERSON ELEMENT [VALUE…]        press a button, or choose, in the person's modal or Home tab
//	submit PERSON [BLOCK=VALUE,…]      submit the person's modal
//	shortcut PERSON NAME [REGEXP]      use a shortcut of the app, on the newest message that matches
//	see-form PERSON REGEXP             wait until the person's modal matches
//	open-home PERSON REGEXP            open the Home tab and wait until it matches
//	deliver-twice [later]              make Slack deliver the next text or press two times; later: again on the next connection
//	set-group GROUP PERSON…            set the members of a user group
//
// What people see:
//
//	answer REGEXP                      wait for the private answer to the last say, press or give-reason
//	see REGEXP                         wait for a message in #prod or $CHANNEL, or in a thread there
//	see-once REGEXP                    exactly one message in any channel matches
//	see-none REGEXP                    no message in any channel matches
//	words-before BUTTON MOST           wait for a message with this button in #prod or $CHANNEL; at most MOST words stand before it
//	run-shows REGEXP                   wait until the message of the run requested last matches, in any channel. The message
//	                                   of a running run has the end of its output, so only ended waits for the result
//	ended STATE [SUBJECT…]             wait until the run requested last has ended in this state. Each SUBJECT is not as
//	                                   wanted, or has changed besides: role/dea@10.0.0.12, maintenance mode/@
//	offers COMMAND                     that run offers this command as the next one
//	scheduled NAME                     wait for a running run of this schedule; it counts as the run requested last, and is $RUN
//	all-sent                           wait until the bot has recorded that Slack has taken every message
//	metric REGEXP                      wait until the bot's metrics match
//
// What others hear:
//
//	outside up|down                    start a server for notify[0].url and schedules[0].ping, before start; let it take
//	                                   requests or refuse them
//	heard REGEXP                       wait until it has taken a request whose path and body match; $RUN is set to the first
//	                                   group; a request that came twice fails
//
// What happens on nodes:
//
//	kato-ran COUNT WORD…               wait until kato was called COUNT times with these words; more calls fail
//	tool-ran COUNT WORD…               the same for another simulated command of the nodes, such as quotaon
//	wiki-is HOST VERSION STATUS        the container of the stack wiki has this image, and is running, restarting or exited
//	node-has IP GLOB, ! node-has …     a node has files that match; it has none
//	wait-gone IP PATH                  wait until a node no longer has a file
//	wait-file GLOB BYTES               wait until a file on the bot's host has BYTES, or the bot has renamed it to its final name
//	wait-ended RUN IP                  wait until the run's first command has ended on the node, whether or not the bot knows
//	has-apps [APP…]                    the cluster has exactly these applications
//	imported PART…                     the last import imported exactly these parts
//	absent TEXT, ! absent TEXT         TEXT is nowhere: not in the store, the log, messages, nodes' files or commands that ran
//
// What others do to the cluster:
//
//	fault NAME [VALUE]                 switch on a fault of the cluster, or off without VALUE; see package node
//	publish-patch NAME ROLE…           publish a new patch
//	publish-wiki VERSION [crashes]     move the tag of the stack wiki to a new image
//	set-config COMPONENT KEY VALUE     set a value in the cluster's configuration
//	set-role IP ROLE STATE             put a role of a node into a state
//	add-mount IP PATH DEVICE TYPE      mount a filesystem on a node
//	add-device IP DEVICE [TYPE|data]   attach a volume of 100 GiB: empty, or with a filesystem, or with something else
//	copy-file IP GLOB IP PATH          copy a file from one node to another
//	corrupt IP GLOB                    change a byte in the middle of files on a node
//	export-size BYTES                  set how large exports are from now on, roughly
//	first-user yes|no                  set whether the console's first user is set up
//	sudo IP yes|no                     set whether the system user may use sudo on the node without a password
//	ssh-trust IP yes|no                set whether ssh from that node to the other nodes asks nothing
//	ssh-host HOST known|unknown|password
//	                                   set what ssh on @fresh asks at the first cluster's core, under that name
//	pause-kato WORD…, resume-kato …    stop the kato that was called last with these words where it is; let it go on
//	reboot IP                          restart a node: mounts lose their options, then its boot script runs
//	power-off IP                       cut a node's power: what runs there ends, and it is down until fault down@IP is off
//
// What procedures work on:
//
//	postgres                           start a real PostgreSQL; $PGHOST and $PGUSER are set, for its superuser
//	backup-id FILE                     set $BACKUP to the ID that the `backups` requested last shows for the file of this name
//	serve-tls FILE                     serve the certificate and key that FILE has at each connection; $TLS is set to the address
//
// Time, moved in the store while the bot is down. New tests let time pass in package bubble instead:
//
//	nights COUNT DURATION              for each night: export @prod, wait until nothing runs, and let DURATION pass
//	age-backup RUN DURATION            make the run's archive older by DURATION
//	age-unreachable RUN DURATION       make the run's node unreachable since DURATION ago
//	its-time RUN DURATION              make the time of the run's --at DURATION ago
//
// What others do to the store, while the bot is down:
//
//	edit-record BUCKET KEY OLD NEW     replace the first OLD in a record by NEW
//	drop-record BUCKET KEY             remove a record
//
// Scripts run on the real clock. $FAR_HOUR is an hour in UTC and $FAR_DAY is a weekday that don't come while a script runs. They
// work in extra.yaml too, as in cron: "0 $FAR_HOUR * * *". So does $WORK, the directory of the script.
//
// $N10 to $N13 are the root directories of the nodes, $F10 to $F12 those of
// @fresh, $W1 to $W3 those of @web. Testscript's own words, kill and stop among them, win over ours.

func TestMain(m *testing.M) {
	node.Main()
	store.CheckMain()
	s3test.Isolate() // also in the bots and command lines of scripts, which are this program
	// Scripts often wait. Six for each core keep it busy; more only make each other slow, and then poll for longer.
	if err := flag.Set("test.parallel", strconv.Itoa(6*runtime.GOMAXPROCS(0))); err != nil {
		panic(err)
	}
	// The bots and command lines of scripts don't sleep for the race detector when they exit.
	os.Setenv("GORACE", "atexit_sleep_ms=0")
	testscript.Main(m, map[string]func(){"alsbot": main})
}

// patience is how long a script waits. It is a safety limit, not a measurement.
const patience = 2 * time.Minute

// slackWaits is how long Slack waits for an acknowledgement in a script.
// Slack's own limit is not under test.
const slackWaits = 30 * time.Second

func TestScripts(t *testing.T) {
	t.Parallel() // Else the tests that only wait would begin after the last script.
	t.Cleanup(func() { checkNoProcessLeft(t) })
	objectStorage = func() *s3test.Server { return s3test.Start(t) }
	etcdServer = sync.OnceValue(func() *etcdtest.Cluster { return etcdtest.Start(t, 1) })
	if sweep.Full(t) {
		t.Run("on_etcd", scriptsOnEtcd)
	}
	play(t, testscript.Params{Files: scriptsIn(t, "../../test/testdata"), Setup: setUpAtItsLevel, Cmds: scriptWords()})
}

var levelLine = regexp.MustCompile(`(?m)^# level: .*`)

// setUpAtItsLevel skips a script that this run has no time for. A script is a slow test, unless a line of it names another level.
func setUpAtItsLevel(env *testscript.Env) error {
	t := env.T().(inOrder).T
	script, err := os.ReadFile(scripts(filepath.Base(t.Name()))[0])
	if err != nil {
		return err
	}
	switch line := string(levelLine.Find(script)); line {
	case "# level: quick":
	case "":
		sweep.Slow(t)
	case "# level: nightly":
		sweep.Nightly(t)
	default:
		t.Fatalf("%q names no level: write quick or nightly, or remove the line", line)
	}
	return setUp(env)
}

func scripts(names ...string) (files []string) {
	for _, name := range names {
		files = append(files, filepath.Join("../../test/testdata", name+".txtar"))
	}
	return files
}

func scriptWords() map[string]func(*testscript.TestScript, bool, []string) {
	return map[string]func(*testscript.TestScript, bool, []string){
		"scene": cmdScene, "cluster": cmdCluster, "bot-env": cmdBotEnv, "start": cmdStart, "crash": cmdCrash, "halt": cmdHalt,
		"use-etcd": cmdUseEtcd, "stand-by": cmdStandBy, "take-over": cmdTakeOver, "sshd": cmdSSHD, "ssh-agent": cmdSSHAgent,
		"exits": cmdExits,

		"say": cmdSay, "press": cmdPress, "give-reason": cmdGiveReason, "use": cmdUse, "submit": cmdSubmit, "shortcut": cmdShortcut, "see-form": cmdSeeForm, "see-home": cmdSeeHome, "close-form": cmdCloseForm, "open-home": cmdOpenHome, "deliver-twice": cmdDeliverTwice, "set-group": cmdSetGroup,

		"words-before": cmdWordsBefore,

		"answer": cmdAnswer, "see": cmdSee, "see-once": cmdSeeOnce, "see-none": cmdSeeNone, "run-shows": cmdRunShows, "ended": cmdEnded, "offers": cmdOffers, "all-sent": cmdAllSent,
		"metric": cmdMetric, "scheduled": cmdScheduled,

		"outside": cmdOutside, "heard": cmdHeard,

		"kato-ran": cmdKatoRan, "tool-ran": cmdToolRan, "node-has": cmdNodeHas, "wait-gone": cmdWaitGone, "wait-file": cmdWaitFile,
		"wait-ended": cmdWaitEnded, "has-apps": cmdHasApps, "imported": cmdImported, "absent": cmdAbsent,

		"fault": cmdFault, "publish-patch": cmdPublishPatch, "set-config": cmdSetConfig, "set-role": cmdSetRole, "add-mount": cmdAddMount, "add-device": cmdAddDevice,
		"copy-file": cmdCopyFile, "corrupt": cmdCorrupt, "export-size": cmdExportSize, "first-user": cmdFirstUser, "sudo": cmdSudo,
		"ssh-trust": cmdSSHTrust, "ssh-host": cmdSSHHost, "pause-kato": cmdPauseKato, "resume-kato": cmdResumeKato,
		"reboot": cmdReboot, "power-off": cmdPowerOff, "publish-wiki": cmdPublishWiki, "wiki-is": cmdWikiIs,

		"age-backup": cmdAgeBackup, "nights": cmdNights, "use-s3": cmdUseS3,
		"s3-class": cmdS3Class, "age-unreachable": cmdAgeUnreachable, "its-time": cmdItsTime,

		"postgres": cmdPostgres, "backup-id": cmdBackupID, "serve-tls": cmdServeTLS,

		"edit-record": cmdEditRecord, "drop-record": cmdDropRecord,
	}
}

func setUp(env *testscript.Env) error {
	st := &stage{t: env.T(), dir: env.WorkDir}
	env.Values["stage"] = st
	env.Setenv("ME", app.OwnAccount())
	env.Setenv("CHANNEL", "")
	env.Setenv("FAR_HOUR", strconv.Itoa(faraway.Hour()))
	env.Setenv("FAR_DAY", faraway.Weekday())
	deploy, err := filepath.Abs("../../deploy")
	if err != nil {
		return err
	}
	env.Setenv("DEPLOY", deploy)
	env.Setenv("CONFIG", filepath.Join(env.WorkDir, "config.yaml"))
	for _, n := range []string{"10", "11", "12", "13"} {
		env.Setenv("N"+n, filepath.Join(env.WorkDir, "nodes", "10.0.0."+n))
		env.Setenv("F"+n, filepath.Join(env.WorkDir, "fresh", "10.0.1."+n))
	}
	for _, n := range []string{"1", "2", "3"} {
		env.Setenv("W"+n, filepath.Join(env.WorkDir, "web", "web"+n))
	}
	env.Defer(func() {
		st.close()
		if strings.Contains(st.log(), "DATA RACE") {
			env.T().Fatal("a data race in the bot:\n" + st.log())
		}
		if st.scene != nil && len(st.scene.Workspace.Violations()) > 0 {
			env.T().Fatal("against Slack's rules: ", st.scene.Workspace.Violations())
		}
	})
	return nil
}

// stage is the state of one script.
type stage struct {
	s3         *s3test.Server
	t          testscript.T
	dir        string
	botEnv     []string // ALSBOT_… of the bot
	scene      *scene.Scene
	chosen     string // the cluster that the words about nodes mean; "" is the first
	bot        *exec.Cmd
	exited     chan error // receives the error with which the bot ended
	next       *stage     // has the replica that stands by as its bot
	last       workspace.Ack
	run        string // the run requested last
	outside    *outside
	http       string // where the bot listens in http mode
	speaker    string // the person who typed or pressed last
	channel    string
	seenBefore int // private answers that were there before
}

func stageOf(ts *testscript.TestScript) *stage {
	st, ok := ts.Value("stage").(*stage)
	if !ok {
		ts.Fatalf("no stage")
	}
	if st.scene == nil {
		st.startScene(ts, nil)
	}
	return st
}

func (st *stage) close() {
	if st.bot != nil {
		_ = st.bot.Process.Kill()
		<-st.exited
	}
	if st.next != nil {
		st.next.close()
	}
	if st.scene != nil {
		_ = st.scene.Close()
	}
}

func (st *stage) startScene(ts *testscript.TestScript, args []string) {
	o := scene.Options{Dir: st.dir, Profile: node.ALS13, Patience: slackWaits}
	for _, a := range args {
		if a == "http" {
			o.Mode, st.http = a, loopback.Free(ts)
			o.HTTP = st.http
			continue
		}
		o.Profile = applySceneArg(&o, a)
	}
	if extra, err := os.ReadFile(filepath.Join(st.dir, "extra.yaml")); err == nil {
		variables := strings.NewReplacer("$FAR_HOUR", ts.Getenv("FAR_HOUR"), "$FAR_DAY", ts.Getenv("FAR_DAY"), "$WORK", ts.Getenv("WORK"))
		o.Extra = variables.Replace(string(extra))
	}
	var err error
	st.scene, err = scene.Start(o)
	ts.Check(err)
	if o.OnlyWeb {
		ts.Setenv("CHANNEL", scene.Web)
	}
}

// Testscript's own words win over ours, so a word of ours with the same name
// would never be called. The test calls each word once.
func TestScriptWordsDoNotShadowTestscript(t *testing.T) {
	heard := map[string]bool{}
	listen := scriptWords()
	for word := range listen {
		listen[word] = func(*testscript.TestScript, bool, []string) { heard[word] = true }
	}
	all := slices.Sorted(maps.Keys(listen))
	for _, word := range all {
		script := filepath.Join(t.TempDir(), word+".txtar")
		if err := os.WriteFile(script, []byte(word+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		t.Run("said", func(t *testing.T) { testscript.Run(t, testscript.Params{Files: []string{script}, Cmds: listen}) })
		if !heard[word] {
			t.Errorf("the word %q is one of testscript's own: choose another", word)
		}
	}
}
