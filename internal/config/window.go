package config

import "alsbot/internal/config/window"

// Window is a weekly period: hours on some days, in one time zone, such as "Sat 02:00-05:00 Europe/Berlin". If its end isn't after
// its start, it ends on the next day. The zero value is never open.
type Window = window.Window
