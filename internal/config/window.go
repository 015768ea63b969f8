package config

import "alsbot/internal/config/window"

// Window is a weekly period: hours on some days, in one time zone, such as "Sat 02:00-05:00 Europe/Berlin". If its end isn't after
// its start, it ends on the next day. The zero value is never open.
type Window = window.Window

// ParseWindow reads [DAYS] HH:MM-HH:MM [ZONE]. DAYS is a list of days and ranges such as Mon-Fri or Sat,Sun; without it, the
// window opens every day. Without ZONE, times are UTC.
func ParseWindow(text string) (Window, error) { return window.Parse(text) }
