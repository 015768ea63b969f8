package worker

import (
	"context"
	"errors"
	"fmt"
	"io"

	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/copies"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/printed"
	"alsbot/jobs/reach"
)

// search looks for a file in one archive, at the first location where that is intact. The step's output says what was wrong with
// the locations before it.
func (co Courier) search(ctx context.Context, recorder *stepRecorder, l model.Load) (int, error) {
	// The node first tries the archive's own path, without a transfer. That may be on a shared disk.
	local := location{key: "local", name: "the file on " + recorder.rec.Step.Node}
	if l.Node == recorder.rec.Step.Node && l.Cluster == recorder.cluster {
		local.key, l.Node = "node", ""
	}

	for _, from := range append([]location{local}, co.locations(l)...) {
		recorder.line("from=%s", from.name)
		status, err := co.searchAt(ctx, recorder, l, from)
		bad, isBad := errors.AsType[*locationError](err)
		if !isBad || ctx.Err() != nil {
			return status, err
		}

		recorder.line("%s=%s", from.key, bad.state)
		switch {
		case errors.Is(err, copies.ErrNoKey):
			recorder.line("locked=yes")
		case bad.state == unreadable:
			recorder.line("unread=%s", printed.Printable(bad.Error(), 1000))
		}
	}

	return archives.SearchGoesOn, nil
}

// searchAt reads the archive at one location: once for its list, and again if that has the file.
func (co Courier) searchAt(ctx context.Context, recorder *stepRecorder, l model.Load, from location) (int, error) {
	state, status, err := co.pass(ctx, recorder, l, from, "list")
	if err == nil && status == 0 && state == archives.SearchListed {
		recorder.line("This backup has the path. Unpacking it.")
		state, status, err = co.pass(ctx, recorder, l, from, "unpack")
	}
	if err != nil || status != 0 {
		return status, err
	}

	switch state {
	case archives.SearchAbsent, archives.SearchEmpty, archives.SearchElsewhere:
		return archives.SearchGoesOn, nil
	case backups.Missing, backups.Altered, unreadable:
		if from.read != nil { // alsbot has checked what it sent, so the copy isn't to blame.
			return 0, &locationError{unreadable, errors.New("the data on the host differs from what alsbot sent")}
		}
		return 0, &locationError{state, fmt.Errorf("%s is %s", from.name, state)}
	}

	return 0, nil
}

// pass has the node read the whole archive once, and returns the state that it prints. After a lost connection, it begins again.
func (co Courier) pass(ctx context.Context, recorder *stepRecorder, l model.Load, from location, name string) (
	state string, status int, err error) {
	remark := func(trouble string) {
		if trouble != "" {
			trouble = "a connection was lost. alsbot keeps trying to read backup " + l.Archive
		}
		recorder.remark(trouble)
	}

	err = retryTransfer(ctx, remark, func() (_ int64, err error) {
		out := reach.Tail{Keep: reach.MaxResultSize}
		if from.read == nil {
			status, err = co.Runner.Exec(ctx, recorder.target, loadArgv(recorder, name, "file"), io.MultiWriter(&out, recorder))
		} else {
			t := newTransfer(nil, l.Size)
			t.report = recorder.line
			status, err = co.feed(ctx, recorder, l, from, t, loadArgv(recorder, name, "input"), &out)
			if err == nil && status == 0 {
				_, err = recorder.Write(out.Bytes())
			}
		}

		state = model.KeyValues(out.Bytes())["state"]
		return 0, err
	})

	return state, status, err
}
