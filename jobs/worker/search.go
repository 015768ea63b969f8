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

// search searches one archive for a file, at the first location where the archive is intact. The step's output says what was wrong with
// the locations before that one. It returns the step's exit status.
func (co Courier) search(ctx context.Context, recorder *stepRecorder, l model.Load) (int, error) {
	// The node first tries the archive's own path, which needs no transfer. That path may be on a shared disk.
	local := location{key: "local", name: "the file on " + recorder.rec.Step.Node}
	isOriginalHere := l.Node == recorder.rec.Step.Node && l.Cluster == recorder.cluster
	if isOriginalHere { // The local file is the original, so the node isn't tried a second time.
		local.key = "node"
		l.Node = ""
	}

	locations := append([]location{local}, co.locations(l)...)
	for _, from := range locations {
		recorder.line("from=%s", from.name)
		status, err := co.searchAt(ctx, recorder, l, from)
		locationErr, isLocationErr := errors.AsType[*locationError](err)
		if !isLocationErr || ctx.Err() != nil {
			return status, err
		}

		recorder.line("%s=%s", from.key, locationErr.state)
		switch {
		case errors.Is(err, copies.ErrNoKey):
			recorder.line("locked=yes")
		case locationErr.state == unreadable:
			const maxErrorLength = 1000
			recorder.line("unread=%s", printed.Printable(locationErr.Error(), maxErrorLength))
		}
	}

	return archives.SearchGoesOn, nil
}

// searchAt reads the archive at one location: once to list its content, and again to unpack the file, if the list contains it.
// It returns the step's exit status, or a locationError if the next location should be tried.
func (co Courier) searchAt(ctx context.Context, recorder *stepRecorder, l model.Load, from location) (int, error) {
	state, status, err := co.searchPass(ctx, recorder, l, from, "list")
	if err != nil || status != 0 {
		return status, err
	}

	if state == archives.SearchListed {
		recorder.line("This backup has the path. Unpacking it.")
		state, status, err = co.searchPass(ctx, recorder, l, from, "unpack")
		if err != nil || status != 0 {
			return status, err
		}
	}

	switch state {
	case archives.SearchAbsent, archives.SearchEmpty, archives.SearchElsewhere:
		return archives.SearchGoesOn, nil
	case backups.Missing, backups.Altered, unreadable:
		// Only the node's own file has no read function.
		if from.read != nil { // alsbot has checked what it sent, so the copy isn't to blame.
			return 0, &locationError{unreadable, errors.New("the data on the host differs from what alsbot sent")}
		}
		return 0, &locationError{state, fmt.Errorf("%s is %s", from.name, state)}
	}

	return 0, nil
}

// searchPass lets the node read the whole archive once for an action ("list" or "unpack"), and returns the state that the node prints.
// After a lost connection, it begins again.
func (co Courier) searchPass(ctx context.Context, recorder *stepRecorder, l model.Load, from location, action string) (
	state string, status int, err error) {
	remark := func(trouble string) {
		if trouble != "" {
			trouble = "a connection was lost. alsbot keeps trying to read backup " + l.Archive
		}
		recorder.remark(trouble)
	}

	err = retryTransfer(ctx, remark, func() (_ int64, err error) {
		out := reach.Tail{Keep: reach.MaxResultSize}
		if isLocal := from.read == nil; isLocal {
			status, err = co.Runner.Exec(ctx, recorder.target, loadArgv(recorder, action, "file"), io.MultiWriter(&out, recorder))
		} else {
			t := newTransfer(nil, l.Size)
			t.report = recorder.line
			status, err = co.feed(ctx, recorder, l, from, t, loadArgv(recorder, action, "input"), &out)
			if err == nil && status == 0 {
				_, err = recorder.Write(out.Bytes())
			}
		}

		state = model.KeyValues(out.Bytes())["state"]
		return 0, err
	})

	return state, status, err
}
