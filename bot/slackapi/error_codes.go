package slackapi

// ErrorScope says what an error of Slack is about, and so what alsbot can do about it.
type ErrorScope int

// These are the scopes of errors.
const (
	ScopeMessage ErrorScope = iota // Slack won't accept this message in any form.
	ScopeLayout                    // Slack may accept the message in simpler blocks, or as text.
	ScopeTarget                    // The message to replace or to reply to is unusable, but a new message would be accepted.
	ScopeChannel                   // The channel accepts no messages from alsbot until somebody changes that.
	ScopeApp                       // All messages must wait until somebody fixes the app or its token.
	ScopeRate                      // alsbot has sent too much, and may send again later.
	ScopeSlack                     // Slack has a temporary problem, so the message should be sent again.
)

// errorMeaning is what an error code of Slack means.
type errorMeaning struct {
	scope  ErrorScope
	advice string // what is wrong and what to do, for people; "" if the code says enough
}

const (
	notInvited   = "alsbot isn't in the channel. Invite it: /invite @alsbot"
	closedToApps = "the channel's settings don't let apps post. Use another one, or change the settings"
	tooLong      = "the message is too long for Slack"
	badToken     = "Slack doesn't accept alsbot's token. Your alsbot admin must reinstall the app and put the new token in the config"
	momentary    = "Slack has a problem that passes by itself"
)

// errorMeanings explains the error codes of Slack. A code that isn't listed has ScopeMessage.
var errorMeanings = map[string]errorMeaning{
	"missing_scope": {ScopeMessage, "the Slack app lacks a permission. To see which one, your alsbot admin can run `alsbot check --connect`"},

	"file_uploads_disabled":               {ScopeMessage, noUploads},
	"file_uploads_except_images_disabled": {ScopeMessage, noUploads},
	"blocked_file_type":                   {ScopeMessage, noUploads},
	"file_type_not_allowed":               {ScopeMessage, noUploads},

	"invalid_blocks":          {scope: ScopeLayout},
	"invalid_blocks_format":   {scope: ScopeLayout},
	"invalid_metadata_format": {scope: ScopeLayout},
	"block_mismatch":          {scope: ScopeLayout}, // In an update, rich text can only be replaced by rich text.
	"msg_too_long":            {ScopeLayout, tooLong},
	"msg_blocks_too_long":     {ScopeLayout, tooLong},
	"http_400":                {scope: ScopeLayout}, // A response URL gives no more exact code.

	"message_not_found":                        {scope: ScopeTarget},
	"cant_update_message":                      {scope: ScopeTarget},
	"edit_window_closed":                       {scope: ScopeTarget},
	"cannot_reply_to_message":                  {scope: ScopeTarget},
	"thread_not_found":                         {scope: ScopeTarget},
	"thread_locked":                            {scope: ScopeTarget},
	"restricted_action_thread_locked":          {scope: ScopeTarget},
	"restricted_action_non_threadable_channel": {scope: ScopeTarget},

	"not_in_channel":                        {ScopeChannel, notInvited},
	"channel_not_found":                     {ScopeChannel, notInvited + ". If there is no such channel, correct its ID in the config"},
	"is_archived":                           {ScopeChannel, "the channel is archived. Use another one, or unarchive it"},
	"is_inactive":                           {ScopeChannel, "the channel is frozen, archived or deleted. Use another one"},
	"no_permission":                         {ScopeChannel, "the app may not post there. Invite it to the channel, or ask a Slack admin"},
	"restricted_action":                     {ScopeChannel, closedToApps},
	"restricted_action_read_only_channel":   {ScopeChannel, closedToApps},
	"restricted_action_thread_only_channel": {ScopeChannel, closedToApps},
	"ekm_access_denied": {ScopeChannel, "your organization's key management (Slack EKM) has closed the channel. " +
		"Use another one, or ask a Slack admin"},

	"invalid_auth":     {ScopeApp, badToken},
	"not_authed":       {ScopeApp, badToken},
	"account_inactive": {ScopeApp, badToken},
	"token_revoked":    {ScopeApp, badToken},
	"token_expired":    {ScopeApp, badToken},
	"accesslimited":    {ScopeApp, "Slack doesn't accept the app from this network. A Slack admin can allow alsbot's address"},

	"ratelimited":            {scope: ScopeRate},
	"rate_limited":           {scope: ScopeRate},
	"message_limit_exceeded": {scope: ScopeRate},

	"internal_error":             {ScopeSlack, momentary},
	"fatal_error":                {ScopeSlack, momentary},
	"service_unavailable":        {ScopeSlack, momentary},
	"request_timeout":            {ScopeSlack, momentary},
	"update_failed":              {ScopeSlack, momentary},
	"team_added_to_org":          {ScopeSlack, momentary},
	"org_login_required":         {ScopeSlack, momentary},
	"external_channel_migrating": {ScopeSlack, momentary},
}

// Advice explains an error code of Slack to people, and says what to do.
func Advice(code string) string {
	if advice := errorMeanings[code].advice; advice != "" {
		return advice
	}
	return "Slack says " + code
}

// class says whether a call may be repeated after an error of this kind. It may after a rate limit, a problem of Slack, or a problem of
// the app's token. An error about the message or its channel counts as a refusal.
func (s ErrorScope) class() Class {
	switch s {
	case ScopeRate:
		return RateLimited
	case ScopeApp, ScopeSlack:
		return Temporary
	case ScopeMessage, ScopeLayout, ScopeTarget, ScopeChannel:
	}
	return Refused
}

const noUploads = "this workspace forbids such uploads. A Slack admin can allow text files"
