// Package standing plays weeks of backups, copies and snapshots in simulated time, and checks what people are told of them.
package standing
