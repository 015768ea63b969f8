// Package outbox turns the rows of the engine's outbox into Slack messages. It chooses the channel, keeps the order within
// each channel, retries until Slack has a message or refuses it for good, and records where each message is.
//
// kinds.go lists the kinds of rows, and the send_*.go files contain the code for each kind.
//
// For `changes`, a row contains only the query, and the list is computed when the message is sent.
package outbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"alsbot/bot/slackapi"
	"alsbot/bot/view"
	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// Engine has the methods of jobs.Engine that the sender calls. They are documented there.
type Engine interface {
	Load(ctx context.Context, id string) (runs.Run, *runs.Approval, error)
	Output(ctx context.Context, id string, maxBytes int) (tail []byte, size int64, err error)
	WriteOutput(ctx context.Context, id string, w io.Writer, raw bool) error
	WriteFile(ctx context.Context, id string, w io.Writer) error
	Delivered(ctx context.Context, id string)
	Waiting(ctx context.Context, id string) (string, error)
	StartsOnTime(ctx context.Context, r runs.Run) (bool, error)
	Promotion(ctx context.Context, r runs.Run) reply.Promotion
	Progress() <-chan string
	InProgress(ctx context.Context) ([]runs.Run, error)
	Outbox(ctx context.Context, n int) ([]runs.Outgoing, error)
	OutboxChanged(ctx context.Context) <-chan struct{}
	Sent(tx store.Tx, row runs.Outgoing) error
}

// Options contains what a sender works with. All fields are required.
type Options struct {
	Config     *config.Config
	Client     *slackapi.Client
	Engine     Engine
	Store      store.Store
	Log        *slog.Logger
	Renderer   view.Renderer
	Health     *slackapi.Health // records whether messages can be sent
	RetryFirst time.Duration    // the wait before the first retry; later waits double
}

// Sender sends the rows of the engine's outbox. Within a channel it keeps their order, and channels don't wait for each other.
// Rows about the same message are merged into one message that shows the present state. A row is deleted only after Slack has the
// message, in the transaction that stores the message's location.
//
// The goroutine of Run decides what to send next. Each message is sent in a goroutine of its own, one for each channel at a time.
type Sender struct {
	cfg        *config.Config
	client     *slackapi.Client
	engine     Engine
	st         store.Store
	log        *slog.Logger
	render     view.Renderer
	health     *slackapi.Health
	retryFirst time.Duration
	destinations

	queues     map[string]*channelQueue // by name, which is usually the ID of a channel
	finished   chan result              // receives the result of each attempt
	active     int                      // the number of attempts in progress
	files      map[string]int           // the number of running uploads from nodes, by cluster; allClusters counts all
	inFlight   map[string]bool          // the keys of the messages that are being sent
	updates    *rate.Limiter            // the rate limit of chat.update, for the whole workspace
	dirty      map[string]time.Time     // the keys of messages with new progress, and when each was last updated
	shownAt    map[string]time.Time     // when the progress of each message was last shown
	queueOf    map[string]string        // the queue of each message whose rows are waiting, by key
	hasBacklog bool                     // So many rows are waiting that the outbox isn't scanned at every change.
	nextScan   time.Time                // the earliest time for the next scan of a backlog
}

const (
	scanLimit          = 2000                   // how many rows one scan reads
	maxFiles           = 16                     // how many files are uploaded from nodes at the same time
	maxFilesPerCluster = 2                      // how many files are uploaded from the nodes of one cluster at the same time
	maxActive          = 64                     // how many channels are sent to at the same time
	postRate           = rate.Limit(1)          // Slack allows one post a second in each channel.
	postBurst          = 15                     // Slack accepts this many posts at once.
	updateRate         = rate.Limit(50.0 / 60)  // Slack allows 50 calls of chat.update a minute.
	updateBurst        = 20                     // Slack accepts this many updates at once.
	reservedUpdates    = 5                      // Progress leaves this many updates for changes of state.
	progressEvery      = 3 * time.Second        // the shortest time between two updates of one run's progress
	backlog            = 20                     // With up to this many waiting rows, the outbox is scanned at every change.
	rescanPerRow       = 200 * time.Microsecond // Scans of a backlog pause this long for each row, to use little CPU.
	progressPerHost    = 30 * time.Millisecond  // An update reads the whole run, so a run on more hosts gets fewer.
	storePause         = 2 * time.Second        // the pause after an error of the store
)

// allClusters is the key in Sender.files that counts the uploads of all clusters together.
const allClusters = ""

// channelQueue contains the messages that wait for one channel.
type channelQueue struct {
	busy       bool          // A message of this queue is being sent.
	notBefore  time.Time     // the earliest time for the next attempt
	backoff    time.Duration // the wait after the last failure
	answerLost bool          // Slack didn't answer the last attempt, so it may have the message already.
	posts      *rate.Limiter
	counts     map[string]*attemptCounts // by the key of the message
	messages   []*message

	notDigested string // the key of a first message that is sent by itself, because a digest failed
}

// attemptCounts counts what happened in the attempts to send one message.
type attemptCounts struct {
	pieces      int    // the pieces of output that Slack accepted
	piecesOf    string // what the pieces belong to, if that is a plan
	failedReads int    // the failed attempts to read the output
	failed      int    // the failed uploads or calls of a response URL
	deferred    int    // the uploads that Slack put off
}

// message is one message to send, with the outbox rows that are deleted once it is sent.
type message struct {
	queue, key string
	kind       runs.Kind
	run        string
	rows       []runs.Outgoing
	misplaced  bool       // An approval request wasn't posted in the channel where people expect it.
	candidates []*message // the messages that a digest may include

	// Sending sets the remaining fields. The transaction that deletes the rows stores at, which is the message's new location or
	// nil, and calls inTx. afterCommit is called after that transaction.
	at          *slackapi.MessageRef
	inTx        func(store.Tx) error
	afterCommit func()
	hosts       int // the number of hosts of the run, if its progress was shown
}

// result says how an attempt to send a message ended.
type result struct {
	msg *message
	err error
}

// NewSender returns a sender that has started nothing yet.
func NewSender(o Options) *Sender {
	return &Sender{
		cfg:          o.Config,
		client:       o.Client,
		engine:       o.Engine,
		st:           o.Store,
		log:          o.Log,
		render:       o.Renderer,
		health:       o.Health,
		retryFirst:   o.RetryFirst,
		destinations: destinations{config: o.Config, index: messageIndex{st: o.Store, engine: o.Engine}},

		queues:   map[string]*channelQueue{},
		finished: make(chan result, maxActive),
		files:    map[string]int{},
		inFlight: map[string]bool{},
		updates:  rate.NewLimiter(updateRate, updateBurst),
		dirty:    map[string]time.Time{},
		shownAt:  map[string]time.Time{},
		queueOf:  map[string]string{},
	}
}

// Run sends the outbox to Slack until ctx ends, then waits for the messages that are being sent. It scans the outbox again when rows are
// added, an attempt ends, or a run makes progress. While many rows wait (hasBacklog), it scans only by the timer.
func (s *Sender) Run(ctx context.Context) error {
	var sweeping sync.WaitGroup
	defer sweeping.Wait()
	sweeping.Go(func() { s.sweepDaily(ctx) })

	changed := s.engine.OutboxChanged(ctx)
	progress := s.engine.Progress()
	s.resync(ctx)

	timer := time.NewTimer(0)
	defer timer.Stop()

	scanNow := true
	var scanDue time.Time // when the next scan is due
	for ctx.Err() == nil {
		if scanNow {
			scanDue = time.Now().Add(s.scan(ctx))
		} else if s.hasBacklog && s.nextScan.Before(scanDue) {
			// A backlog is too long to scan after each event. Only bring the next scan forward.
			scanDue = s.nextScan
		}

		timer.Reset(time.Until(scanDue))
		select {
		case <-ctx.Done():
		case <-changed:
			scanNow = !s.hasBacklog
		case <-timer.C:
			scanNow = true
		case outcome := <-s.finished:
			s.finish(outcome)
			scanNow = !s.hasBacklog
			if !scanNow && outcome.err == nil {
				s.continueQueue(ctx, outcome.msg)
			}
		case runID := <-progress:
			isNewlyDirty := s.markDirty(runKey(runID))
			scanNow = isNewlyDirty && !s.hasBacklog
		}
	}

	for s.active > 0 {
		s.finish(<-s.finished)
	}
	return nil
}

// scan reads the outbox and starts the messages that can be sent now. It returns the time until the next scan, for the case that
// no event causes one earlier.
func (s *Sender) scan(ctx context.Context) time.Duration {
	rows, err := s.engine.Outbox(ctx, scanLimit)
	if err != nil {
		if ctx.Err() == nil {
			s.log.Error("reading the outbox", "error", err)
		}
		return storePause
	}

	s.enqueue(ctx, rows)

	now := time.Now()
	wait := slackapi.RetryMax
	for name, q := range s.queues {
		switch {
		case q.busy: // The queue goes on when its attempt ends.
		case len(q.messages) == 0:
			// An empty queue is kept until its rate limit has recovered, because a new queue would allow a full burst.
			if q.posts.Tokens() >= postBurst-1 {
				delete(s.queues, name)
			}
		case q.notBefore.After(now):
			wait = min(wait, q.notBefore.Sub(now))
		default:
			s.startNext(ctx, q)
		}
	}

	wait = min(wait, s.showDirty(ctx, now))
	s.hasBacklog = len(rows) > backlog
	s.nextScan = now.Add(time.Duration(len(rows)) * rescanPerRow)
	return wait
}

// startNext starts sending the next message of a channel's idle queue. It does nothing if too many messages are being sent. It also does
// nothing if the message is a file from a node, and too many such uploads are in progress, in total or from its cluster.
func (s *Sender) startNext(ctx context.Context, q *channelQueue) {
	if s.active >= maxActive {
		return
	}

	msg := q.nextMessage(time.Now())
	if msg.kind == runs.PostFile {
		cluster := msg.rows[0].Cluster
		if s.files[allClusters] >= maxFiles || s.files[cluster] >= maxFilesPerCluster {
			return
		}
	}

	s.start(ctx, q, msg)
}

// continueQueue starts the next message of a queue after one was sent. It uses the result of the last scan, so that a backlog
// isn't read again for each row.
func (s *Sender) continueQueue(ctx context.Context, sent *message) {
	isSent := map[uint64]bool{}
	for _, row := range sent.rows {
		isSent[row.Seq] = true
	}

	// Remove the sent rows from the queue, and then the messages that have no rows left.
	q := s.queue(sent.queue)
	for _, msg := range q.messages {
		msg.rows = slices.DeleteFunc(msg.rows, func(row runs.Outgoing) bool { return isSent[row.Seq] })
	}
	q.messages = slices.DeleteFunc(q.messages, func(msg *message) bool { return len(msg.rows) == 0 })

	// If only one more attempt may start, leave it to the next scan, because other queues may be waiting for it.
	hasSpareAttempts := s.active < maxActive-1
	madeProgress := len(isSent) > 0
	if madeProgress && len(q.messages) > 0 && hasSpareAttempts {
		s.startNext(ctx, q)
	}
}

// enqueue rebuilds the queue of each channel from the rows that wait in the outbox. Rows about the same Slack message are merged, so that
// three changes of one run become a single update.
func (s *Sender) enqueue(ctx context.Context, rows []runs.Outgoing) {
	for _, q := range s.queues {
		q.messages = nil
	}

	scanQueues := make(map[string]string, len(s.queueOf))
	messageByID := make(map[string]*message)
	for _, row := range rows {
		msg := s.messageOf(ctx, row, scanQueues)
		id := msg.queue + "\x00" + msg.key
		// If each row has its own text, a message takes only maxTexts of them. For other kinds maxTexts is 0, and all rows are merged.
		maxRows := cmp.Or(kindOf(row.Kind).maxTexts, scanLimit)
		if earlier := messageByID[id]; earlier != nil && len(earlier.rows) < maxRows {
			earlier.rows = append(earlier.rows, row)
			continue
		}

		messageByID[id] = msg
		q := s.queue(msg.queue)
		q.messages = append(q.messages, msg)
	}

	s.queueOf = scanQueues
}

// queue returns the queue with a name, and creates it if it doesn't exist.
func (s *Sender) queue(name string) *channelQueue {
	q := s.queues[name]
	if q == nil {
		q = &channelQueue{posts: rate.NewLimiter(postRate, postBurst), counts: map[string]*attemptCounts{}}
		s.queues[name] = q
	}
	return q
}

// messageOf returns the message that a row asks for, with its queue. scanQueues collects the queues of the present scan.
func (s *Sender) messageOf(ctx context.Context, row runs.Outgoing, scanQueues map[string]string) *message {
	msg := &message{kind: row.Kind, run: row.Run, rows: []runs.Outgoing{row}}
	msg.key, msg.queue = kindOf(row.Kind).route(ctx, s, row, scanQueues)
	return msg
}

// countFile adds delta to the numbers of running uploads, in total and for the cluster, if the message uploads a file from a node.
func (s *Sender) countFile(msg *message, delta int) {
	if msg.kind != runs.PostFile {
		return
	}
	s.files[allClusters] += delta
	// The rows of earlier versions name no cluster.
	if cluster := msg.rows[0].Cluster; cluster != "" {
		s.files[cluster] += delta
	}
}

// start sends a message in a new goroutine, which reports the result on s.finished.
func (s *Sender) start(ctx context.Context, q *channelQueue, msg *message) {
	q.busy = true
	s.active++
	s.countFile(msg, 1)
	s.inFlight[msg.key] = true
	if q.counts[msg.key] == nil {
		q.counts[msg.key] = &attemptCounts{}
	}

	try := &attempt{Sender: s, q: q, msg: msg, counts: q.counts[msg.key]}
	go func() {
		var err error
		defer func() {
			if p := recover(); p != nil {
				s.log.Error("panic while telling "+msg.key, "panic", p, "stack", string(debug.Stack()))
				err = fmt.Errorf("panic while telling %s: %v", msg.key, p)
			}
			s.finished <- result{msg: msg, err: err}
		}()
		err = try.send(ctx)
	}()
}

// finish records how an attempt to send a message ended, and frees the channel's queue for the next message. After an error it schedules
// a retry. After a success it resets the backoff, and records that Slack works.
func (s *Sender) finish(outcome result) {
	msg := outcome.msg
	s.active--
	s.countFile(msg, -1)
	delete(s.inFlight, msg.key)
	s.slowDownProgress(msg)
	q := s.queue(msg.queue)
	q.busy = false

	if outcome.err != nil {
		s.scheduleRetry(q, msg, outcome.err)
		return
	}

	q.backoff = 0
	q.answerLost = false
	delete(q.counts, msg.key)
	s.client.Outages.Recovered()
	s.health.SetSendError(nil)
	if msg.misplaced {
		s.markDirty(runKey(msg.run)) // The approval request isn't in the expected channel, which the run's message names.
	}
}

// scheduleRetry decides when a queue tries again after sending a message failed with err, and records what err says about Slack.
func (s *Sender) scheduleRetry(q *channelQueue, msg *message, err error) {
	if errors.Is(err, context.Canceled) {
		return // alsbot is stopping. The message is sent after the next start.
	}

	failure := slackapi.Classify(err)
	if msg.kind == kindProgress {
		if failure.Class != slackapi.Refused {
			s.dirty[msg.key] = time.Now() // Try again soon, because the run may print nothing new for a long time.
		}
		return
	}

	if failure.Class == slackapi.RateLimited {
		q.notBefore = time.Now().Add(failure.RetryAfter)
		s.log.Info("Slack rate-limited alsbot; waiting", "lane", msg.queue, "seconds", failure.RetryAfter.Seconds())
		return
	}

	q.backoff = min(max(q.backoff*2, s.retryFirst), slackapi.RetryMax)
	q.notBefore = time.Now().Add(q.backoff)
	if failure.Class == slackapi.Unanswered {
		// Slack may have the message, so the next attempt first checks that Slack answers at all.
		q.answerLost = true
	}

	// A failure of the store says nothing about Slack, and neither does a failed upload.
	storeFailed := errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrLost)
	isUpload := msg.kind == runs.PostPlan || msg.kind == runs.PostFile || msg.kind == runs.PostChanges
	if !storeFailed && !isUpload {
		s.health.SetSendError(slackapi.Explain(err))
	}

	if slackapi.IsUnreachable(err) {
		s.client.Outages.Failed(err)
		return
	}

	s.log.Warn("posting to Slack failed, trying again", "what", msg.key, "rows", len(msg.rows), "in", q.backoff, "error", err)
}
