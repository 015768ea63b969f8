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

// These are the classes of errors.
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

// Classify says whether Slack accepted the call that returned err, and whether the call may be repeated. It accepts nil. An error that it
// doesn't know counts as Unanswered, because a blind retry is safe only if Slack can't have accepted the message.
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
	if rateLimit, ok := errors.AsType[*slack.RateLimitedError](err); ok {
		return Failure{Class: RateLimited, RetryAfter: max(rateLimit.RetryAfter, time.Second)}
	}

	if status, ok := errors.AsType[slack.StatusCodeError](err); ok {
		if status.Code == http.StatusTooManyRequests { // This is how slack-go reports a rate limit without Retry-After.
			return Failure{Class: RateLimited, RetryAfter: RetryMax}
		}
		if status.Code >= 500 || status.Code == http.StatusRequestTimeout {
			return Failure{Class: Temporary}
		}
		return Failure{Class: Refused, Code: fmt.Sprintf("http_%d", status.Code)}
	}

	if response, ok := errors.AsType[slack.SlackErrorResponse](err); ok {
		return classifyCode(response.Err)
	}

	if failedBeforeSending(err) {
		return Failure{Class: Temporary}
	}
	return Failure{Class: Unanswered}
}

// failedBeforeSending reports whether a call failed while it connected or during the TLS handshake, so that Slack got no request.
func failedBeforeSending(err error) bool {
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "dial" {
		return true
	}

	_, isCertificateError := errors.AsType[*tls.CertificateVerificationError](err)
	_, isNotTLS := errors.AsType[tls.RecordHeaderError](err)
	return isCertificateError || isNotTLS
}

// classifyCode classifies an error code of Slack. A rate limit that comes as a code names no wait, so it gets RetryMax.
func classifyCode(code string) Failure {
	failure := Failure{Class: errorMeanings[code].scope.class(), Code: code}
	if failure.Class == RateLimited {
		failure.RetryAfter = RetryMax
	}
	return failure
}

// Scope returns what Slack's error is about.
func (f Failure) Scope() ErrorScope { return errorMeanings[f.Code].scope }

// IsPermanent reports whether Slack refused a call, and will keep refusing it until somebody fixes the cause.
func IsPermanent(err error) bool {
	failure := Classify(err)
	passesByItself := failure.Scope() == ScopeSlack || failure.Scope() == ScopeRate
	// A failure of the network has no code.
	return failure.Code != "" && !passesByItself
}

// RetryMax is the longest wait between two attempts to reach Slack.
const RetryMax = 30 * time.Second

// ErrNoRecipient says that there is no person in Slack to send a direct message to. Classify treats it as a refusal.
var ErrNoRecipient = errors.New("no one in Slack requested it")

// Explain adds the meaning of Slack's error code to err. A permanent error becomes a *model.LastingError. An error without a code of
// Slack, and nil, are returned unchanged.
func Explain(err error) error {
	response, ok := errors.AsType[slack.SlackErrorResponse](err)
	if !ok {
		return err
	}

	advice := Advice(response.Err)
	if IsPermanent(err) {
		return &model.LastingError{Fix: advice, Err: err}
	}
	return fmt.Errorf("%s (%w)", advice, err)
}

// IsUnreachable reports whether a call ended without an answer of Slack.
func IsUnreachable(err error) bool {
	var call *url.Error
	return errors.As(err, &call)
}
