// Package outbox turns the rows of the engine's outbox into Slack messages. It chooses the channel, keeps the order within
// each channel, retries until Slack has a message or refuses it for good, and records where each message is.
//
// kinds.go lists the kinds of rows, and the send_*.go files have the code for each kind.
//
// For `changes`, a row has only the query, and the list is computed when the message is sent.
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
	Output(ctx context.Context, id string, max int) (tail []byte, size int64, err error)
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

// Options has what a sender works with. All fields are required.
type Options struct {
	Config     *config.Config
	Client     *slackapi.Client
	Engine     Engine
	Store      store.Store
	Log        *slog.Logger
	Renderer   view.Renderer
	Health     *slackapi.Health // is told whether messages can be sent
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

	queues     map[string]*channelQueue
	finished   chan result
	active     int
	files      map[string]int       // the number of running uploads from nodes, by cluster; allClusters has the total
	inFlight   map[string]bool      // the keys of the messages that are being sent
	updates    *rate.Limiter        // the rate limit of chat.update, for the whole workspace
	dirty      map[string]time.Time // the keys of messages with new progress, and when each was last updated
	shownAt    map[string]time.Time // when the progress of each message was last shown
	queueOf    map[string]string    // the queue of each message whose rows are waiting, by key
	hasBacklog bool                 // So many rows are waiting that the outbox isn't scanned at every change.
	nextScan   time.Time            // the earliest time for the next scan of a backlog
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

// channelQueue has the messages that wait for one channel.
type channelQueue struct {
	busy       bool
	notBefore  time.Time     // the earliest time for the next attempt
	backoff    time.Duration // the wait after the last failure
	answerLost bool          // Slack didn't answer the last attempt, so it may have the message already.
	posts      *rate.Limiter
	counts     map[string]*attemptCounts // by the key of the message
	messages   []*message

	notDigested string // the key of a first message that is sent by itself, because a digest has failed
}

// attemptCounts counts what has happened in the attempts to send one message.
type attemptCounts struct {
	pieces           int    // the pieces of output that Slack has accepted
	piecesOf         string // what the pieces belong to, if that is a plan
	unread           int    // the failed attempts to read the output
	failed, deferred int    // the failed uploads or calls of a response URL, and the uploads that Slack has put off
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
	hosts       int // how many hosts the run has whose progress was shown
}

// result says how an attempt to send a message has ended.
type result struct {
	msg *message
	err error
}

// NewSender returns a sender that has started nothing yet.
func NewSender(o Options) *Sender {
	return &Sender{
		cfg: o.Config, client: o.Client, engine: o.Engine, st: o.Store, log: o.Log, render: o.Renderer, health: o.Health,
		retryFirst: o.RetryFirst, queues: map[string]*channelQueue{}, files: map[string]int{}, finished: make(chan result, maxActive),
		destinations: destinations{o.Config, messageIndex{st: o.Store, engine: o.Engine}}, updates: rate.NewLimiter(updateRate, updateBurst),
		inFlight: map[string]bool{}, dirty: map[string]time.Time{}, shownAt: map[string]time.Time{}, queueOf: map[string]string{},
	}
}

// Run sends until ctx ends, then waits for the messages that are being sent.
func (s *Sender) Run(ctx context.Context) error {
	var sweeping sync.WaitGroup
	defer sweeping.Wait()
	sweeping.Go(func() { s.sweepDaily(ctx) })

	changed := s.engine.OutboxChanged(ctx)
	progress := s.engine.Progress()
	s.resync(ctx)
	wake := time.NewTimer(0)
	defer wake.Stop()
	scanNow := true
	var due time.Time // when the next scan is due
	for ctx.Err() == nil {
		if scanNow {
			due = time.Now().Add(s.scan(ctx))
		} else if s.hasBacklog && s.nextScan.Before(due) {
			// A backlog is too long to scan after each event. Only bring the next scan forward.
			due = s.nextScan
		}
		wake.Reset(time.Until(due))
		select {
		case <-ctx.Done():
		case <-changed:
			scanNow = !s.hasBacklog
		case <-wake.C:
			scanNow = true
		case o := <-s.finished:
			s.finish(o)
			scanNow = !s.hasBacklog
			if !scanNow && o.err == nil {
				s.continueQueue(ctx, o.msg)
			}
		case id := <-progress:
			scanNow = s.markDirty(runKey(id)) && !s.hasBacklog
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
	again := slackapi.RetryMax
	for name, q := range s.queues {
		switch {
		case q.busy:
		case len(q.messages) == 0:
			// An empty queue is kept until its rate limit has recovered, because a new queue would allow a full burst.
			if q.posts.Tokens() >= postBurst-1 {
				delete(s.queues, name)
			}
		case q.notBefore.After(now):
			again = min(again, q.notBefore.Sub(now))
		default:
			s.startNext(ctx, q)
		}
	}

	again = min(again, s.showDirty(ctx, now))
	s.hasBacklog = len(rows) > backlog
	s.nextScan = now.Add(time.Duration(len(rows)) * rescanPerRow)
	return again
}

// startNext starts the next message of an idle queue, if there is room for it.
func (s *Sender) startNext(ctx context.Context, q *channelQueue) {
	msg := q.nextMessage(time.Now())
	if s.active >= maxActive {
		return
	}
	if msg.kind == runs.PostFile && (s.files[allClusters] >= maxFiles || s.files[msg.rows[0].Cluster] >= maxFilesPerCluster) {
		return
	}
	s.start(ctx, q, msg)
}

// continueQueue starts the next message of a queue after one was sent. It uses the result of the last scan, so that a backlog
// isn't read again for each row.
func (s *Sender) continueQueue(ctx context.Context, sent *message) {
	gone := map[uint64]bool{}
	for _, row := range sent.rows {
		gone[row.Seq] = true
	}

	q := s.queue(sent.queue)
	q.messages = slices.DeleteFunc(q.messages, func(m *message) bool {
		m.rows = slices.DeleteFunc(m.rows, func(row runs.Outgoing) bool { return gone[row.Seq] })
		return len(m.rows) == 0
	})

	// If nearly all slots are in use, leave the free one to the next scan, because other queues may be waiting for it.
	if len(gone) > 0 && len(q.messages) > 0 && s.active < maxActive-1 {
		s.startNext(ctx, q)
	}
}

// enqueue puts the rows into their queues and merges rows about the same
// message.
func (s *Sender) enqueue(ctx context.Context, rows []runs.Outgoing) {
	for _, q := range s.queues {
		q.messages = nil
	}

	known := make(map[string]string, len(s.queueOf))
	merged := make(map[string]*message)
	for _, row := range rows {
		msg := s.messageOf(ctx, row, known)
		id := msg.queue + "\x00" + msg.key
		maxRows := cmp.Or(kindOf(row.Kind).maxTexts, scanLimit)
		if same := merged[id]; same != nil && len(same.rows) < maxRows {
			same.rows = append(same.rows, row)
			continue
		}
		merged[id] = msg
		q := s.queue(msg.queue)
		q.messages = append(q.messages, msg)
	}

	s.queueOf = known
}

func (s *Sender) queue(name string) *channelQueue {
	q := s.queues[name]
	if q == nil {
		q = &channelQueue{posts: rate.NewLimiter(postRate, postBurst), counts: map[string]*attemptCounts{}}
		s.queues[name] = q
	}
	return q
}

// messageOf returns the message that a row asks for, with its queue.
func (s *Sender) messageOf(ctx context.Context, row runs.Outgoing, known map[string]string) *message {
	msg := &message{kind: row.Kind, run: row.Run, rows: []runs.Outgoing{row}}
	msg.key, msg.queue = kindOf(row.Kind).route(ctx, s, row, known)
	return msg
}

// countFile adds n to the numbers of running uploads from nodes, if the message is such an upload.
func (s *Sender) countFile(msg *message, n int) {
	if msg.kind != runs.PostFile {
		return
	}
	s.files[allClusters] += n
	// The rows of earlier versions name no cluster.
	if cluster := msg.rows[0].Cluster; cluster != "" {
		s.files[cluster] += n
	}
}

// start sends a message in a new goroutine, which reports the result on s.finished.
func (s *Sender) start(ctx context.Context, q *channelQueue, msg *message) {
	q.busy = true
	s.active++
	s.countFile(msg, 1)
	s.inFlight[msg.key] = true
	q.counts[msg.key] = cmp.Or(q.counts[msg.key], &attemptCounts{})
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

// finish records the result of an attempt. After an error, it decides when the queue tries again.
func (s *Sender) finish(done result) {
	s.active--
	s.countFile(done.msg, -1)
	delete(s.inFlight, done.msg.key)
	s.slowDownProgress(done.msg)
	q := s.queue(done.msg.queue)
	q.busy = false

	if done.err == nil {
		q.backoff = 0
		q.answerLost = false
		delete(q.counts, done.msg.key)
		s.client.Outages.Recovered()
		s.health.SetSendError(nil)
		if done.msg.misplaced {
			s.markDirty(runKey(done.msg.run)) // The run's message names the channel of the request, so it must be updated.
		}
		return
	}

	if errors.Is(done.err, context.Canceled) {
		return // alsbot is stopping. The message is sent after the next start.
	}

	failure := slackapi.Classify(done.err)
	if done.msg.kind == kindProgress {
		if failure.Class != slackapi.Refused {
			s.dirty[done.msg.key] = time.Now() // Try again soon, because the run may print nothing new for a long time.
		}
		return
	}

	if failure.Class == slackapi.RateLimited {
		q.notBefore = time.Now().Add(failure.RetryAfter)
		s.log.Info("Slack rate-limited alsbot; waiting", "lane", done.msg.queue, "seconds", failure.RetryAfter.Seconds())
		return
	}

	q.backoff = min(max(q.backoff*2, s.retryFirst), slackapi.RetryMax)
	q.notBefore = time.Now().Add(q.backoff)
	q.answerLost = q.answerLost || failure.Class == slackapi.Unanswered

	// A failure of the store says nothing about Slack, and neither does a failed upload.
	storeFailed := errors.Is(done.err, store.ErrUnavailable) || errors.Is(done.err, store.ErrLost)
	isUpload := done.msg.kind == runs.PostPlan || done.msg.kind == runs.PostFile || done.msg.kind == runs.PostChanges
	if !storeFailed && !isUpload {
		s.health.SetSendError(slackapi.Explain(done.err))
	}

	if slackapi.IsUnreachable(done.err) {
		s.client.Outages.Failed(done.err)
		return
	}

	s.log.Warn("posting to Slack failed, trying again", "what", done.msg.key, "rows", len(done.msg.rows), "in", q.backoff, "error", done.err)
}
