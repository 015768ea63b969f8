package slackapi

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/slack-go/slack"

	"alsbot/internal/model"
)

// Class says whether Slack has accepted a message, and whether to send it again.
type Class int

// The classes of errors.
const (
	Accepted    Class = iota // There was no error.
	RateLimited              // Send again after Failure.RetryAfter.
	Temporary                // Slack has certainly not accepted the message, so sending it again is safe.
	Unanswered               // No answer came, so Slack may have accepted the message.
	Refused                  // Slack will never accept the message in this form.
)

// Failure is the classification of an error from a call of Slack.
type Failure struct {
	Class      Class
	Code       string        // Slack's error code
	RetryAfter time.Duration // how long to wait, for RateLimited
}

// Classify says what an error means. It accepts nil. An error that it doesn't know counts as Unanswered, because a blind retry is
// safe only if Slack can't have accepted the message.
func Classify(err error) Failure {
	if err == nil {
		return Failure{Class: Accepted}
	}
	if errors.Is(err, ErrNoRecipient) {
		return Failure{Class: Refused, Code: "nobody"}
	}
	if errors.Is(err, errNotSlackURL) {
		return Failure{Class: Refused, Code: "untrusted_url"}
	}
	if errors.Is(err, errSocketModeOff) {
		return Failure{Class: Refused, Code: "socket_mode_off"}
	}
	if rate, ok := errors.AsType[*slack.RateLimitedError](err); ok {
		return Failure{Class: RateLimited, RetryAfter: max(rate.RetryAfter, time.Second)}
	}

	if status, ok := errors.AsType[slack.StatusCodeError](err); ok {
		if status.Code == http.StatusTooManyRequests { // slack-go reports a rate limit in this way if the answer has no Retry-After.
			return Failure{Class: RateLimited, RetryAfter: RetryMax}
		}
		if status.Code >= 500 || status.Code == http.StatusRequestTimeout {
			return Failure{Class: Temporary}
		}
		return Failure{Class: Refused, Code: fmt.Sprintf("http_%d", status.Code)}
	}

	if said, ok := errors.AsType[slack.SlackErrorResponse](err); ok {
		return classifyCode(said.Err)
	}

	var op *net.OpError
	var cert *tls.CertificateVerificationError
	var record tls.RecordHeaderError
	if errors.As(err, &op) && op.Op == "dial" || errors.As(err, &cert) || errors.As(err, &record) {
		return Failure{Class: Temporary}
	}
	return Failure{Class: Unanswered}
}

// classifyCode classifies an error code.
func classifyCode(code string) Failure {
	t := Failure{Class: errorMeanings[code].scope.class(), Code: code}
	if t.Class == RateLimited {
		t.RetryAfter = RetryMax
	}
	return t
}

// Scope returns what Slack's error is about.
func (t Failure) Scope() ErrorScope { return errorMeanings[t.Code].scope }

// IsPermanent reports whether Slack has refused a call, and will go on refusing it until somebody fixes the cause.
func IsPermanent(err error) bool {
	t := Classify(err)
	return t.Code != "" && t.Scope() != ScopeSlack && t.Scope() != ScopeRate
}

// RetryMax is the longest wait between two attempts to reach Slack.
const RetryMax = 30 * time.Second

// ErrNoRecipient says that there is no person in Slack to send a direct message to. Classify treats it as a refusal.
var ErrNoRecipient = errors.New("no one in Slack requested it")

// Explain adds the meaning of Slack's error code to err.
func Explain(err error) error {
	var e slack.SlackErrorResponse
	switch {
	case !errors.As(err, &e):
		return err
	case IsPermanent(err):
		return &model.LastingError{Fix: Advice(e.Err), Err: err}
	}
	return fmt.Errorf("%s (%w)", Advice(e.Err), err)
}

// IsUnreachable reports whether a call ended without an answer of Slack.
func IsUnreachable(err error) bool {
	var call *url.Error
	return errors.As(err, &call)
}
