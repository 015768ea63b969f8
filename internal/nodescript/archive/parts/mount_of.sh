# mount_of DIR prints on which mount a directory without links in its path is:
# the last of the longest mount points above it. Blanks stay escaped as \040. An
# automount has no files of its own: it only waits to mount something.
mount_of() {
  ALSB_DIR=$1 LC_ALL=C awk -f archive/awk/mount.awk /proc/mounts 2>/dev/null
}

# searched FILE reports whether a file would be seen if it was there: the nearest
# directory above it can be searched.
searched() {
  ALSB_UP=${1%/*}
  while [ -n "$ALSB_UP" ] && [ ! -e "$ALSB_UP" ]; do ALSB_UP=${ALSB_UP%/*}; done
  [ -x "${ALSB_UP:-/}" ]
}

# point_over FILE prints where the filesystem is mounted on which a file would be.
point_over() {
  ALSB_UP=${1%/*}
  while [ ! -d "${ALSB_UP:-/}" ]; do ALSB_UP=${ALSB_UP%/*}; done
  mount_of "$(cd -- "${ALSB_UP:-/}" 2>/dev/null && pwd -P)" | sed -n 's/^point=//p'
}
