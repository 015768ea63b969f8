#: name apt-restart
# Restarts the services that run old code or may run old scripts, and looks again. It fails if a service doesn't come back.
. apt/parts/shell.sh
. apt/parts/processes.sh
. apt/parts/oldcode.sh
. apt/parts/users.sh
. apt/parts/modules.sh
. apt/parts/old_scripts.sh

never=$1 exclude=$2 only=$3 afresh=$4
shift 4
never="$never${*:+ $*}"
find_old_code
due=$(of_class restart "$old$newline$(find_old_scripts "$(list_new_modules)")" | sort -u)
units=$(printf '%s\n' "$due" | grep -vx systemd)
down='' started=''
[ -n "$afresh" ] || down=$(still_down)
# The new packages may be the repair of what an earlier restart has lost, and a library's package starts no service.
if [ -n "$down" ] && ! listed $down; then
  echo Starting $down
  root systemctl reset-failed -- $down 2>&1
  if root systemctl start -- $down 2>&1; then sleep 2; down=$(still_down); fi
fi

# Prints "UNIT=PID" with the main process of each unit.
main_processes() {
  for unit in $units; do
    show_unit "$unit" && printf ' %s=%s ' "$unit" "$main"
  done
}

# Succeeds if the unit $1 has run since its restart without a break. A unit that is started on demand may have ended by itself.
is_back() {
  show_unit "$1" || return
  case $active in
    active | reloading) case $started in *" $1=$main "*) ;; *) return 1 ;; esac ;;
    inactive) [ -n "$trigger" ] || [ "$type" = dbus ] ;;
    *) return 1 ;;
  esac
}

# Records the restarted units that may have unpacked their deleted files themselves. If such files come back, the restart didn't help.
note_unpackers() {
  of_class unpacks "$old" | while read -r unit places; do
    case $started in *" $unit="*) echo "$unit $places" | root tee -a "$unpackers" >/dev/null ;; esac
  done
}

if [ -n "$units" ]; then
  # A later run must know these units, because a unit that has failed has no process with old code.
  printf '%s\n' $down $units | sort -u | root tee "$restarted" >/dev/null
  echo Restarting $units
  # One call lets systemd order the restarts. A unit that somebody has just stopped stays stopped.
  root systemctl try-restart -- $units 2>&1
  started=$(main_processes)
fi
if printf '%s\n' "$due" | grep -qx systemd; then
  echo Executing systemd again
  root systemctl daemon-reexec 2>&1
fi
if [ -n "$due" ]; then
  # systemd reports a simple service as started before its program can fail.
  sleep 2
  for unit in $units; do
    is_back "$unit" || down="$down $unit"
  done
  note_unpackers
  find_old_code
fi
remaining=$(of_class restart "$old")
for unit in $due; do
  case " $(echo $down $remaining) " in *" $unit "*) ;; *) echo "apt:old restarted $unit" ;; esac
done
if [ -n "$down" ]; then
  for unit in $down; do root journalctl --no-pager -n 10 -u "$unit" 2>&1; done
  echo apt:problem restart $down
  exit 1
fi
[ ! -e "$restarted" ] || root rm -f "$restarted"
report_old_code
echo apt:end
