package runs

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"

	"alsbot/internal/model"
)

// bulk has the parts of a run that grow with the number of its nodes or clusters. They repeat themselves, and so compress well.
type bulk struct {
	Plan    *model.Plan  `json:"plan,omitempty"`
	Steps   []StepRecord `json:"steps,omitempty"`
	Members []Member     `json:"members,omitempty"`
}

// compress returns a copy of a run whose bulk is compressed. Nothing is lost, so the audit log covers the run as before.
func compress(r Run) (packedRun, error) {
	parts := bulk{Plan: r.Plan, Steps: r.Steps}
	r.Plan = nil
	r.Steps = nil

	// Head and RenameAll find members only in plain text. A sequence has no other bulk, and Head reads a failed one in full.
	if r.IsSequence() && r.State == Failed {
		parts.Members = r.Members
		r.Members = nil
	}

	var compressed bytes.Buffer
	writer := gzip.NewWriter(&compressed)
	if err := errors.Join(json.NewEncoder(writer).Encode(parts), writer.Close()); err != nil {
		return packedRun{}, fmt.Errorf("compressing run %s: %w", r.ID, err)
	}
	return packedRun{plainRun: (*plainRun)(&r), Compressed: compressed.Bytes()}, nil
}

// decompress gives a run its bulk back.
func (p packedRun) decompress() error {
	var parts bulk
	reader, err := gzip.NewReader(bytes.NewReader(p.Compressed))
	if err == nil {
		err = json.NewDecoder(reader).Decode(&parts)
	}
	if err != nil {
		return fmt.Errorf("its compressed part is damaged: %w", err)
	}

	p.Plan = parts.Plan
	p.Steps = parts.Steps
	if parts.Members != nil {
		p.Members = parts.Members
	}

	return nil
}
