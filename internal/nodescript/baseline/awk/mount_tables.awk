# Reads lines of mountinfo, each after the name of its file. It prints "OWNER DEVICE STATE ROOT POINT" for the mounts that may have data.
# The owner is the ID of the process, or "host" for the first one. The state is "deleted" or "-". The root of a container stands for
# its table, so that a table without other mounts is known to have been read.
{
  owner = $1; sub(/^.proc./, "", owner); sub(/\/.*/, "", owner)
  if (owner == 1) owner = "host"
  root = $4; point = $5
  state = sub(/\/\/deleted$/, "", root) ? "deleted" : "-"
}
root !~ /^\// || point ~ /^\/(proc|sys|dev)(\/|$)|\/(run|var\/lib)\/(docker|containerd)\/./ { next }
point ~ /^\/etc\/(hosts|hostname|resolv[.]conf)$/ { next }
++listed[owner] <= (owner == "host" ? 1000 : 100) { print owner, $3, state, root, point }
