# shellcheck shell=sh disable=SC2046,SC2086
# Prints what the host's sites answer. $ports has the output of ss, and $sites the arguments that sites.pl describes.
list_sites() (
  set -f
  for word in ${ports-}; do
    case $word in *:80 | *:443) case " $* " in *" listener=$word "*) ;; *) set -- "$@" "listener=$word" ;; esac ;; esac
  done
  [ -n "${sites-}" ] || exit 0
  echo host:sites
  case $*$sites in *listener=* | *site=*) ;; *) echo end; exit ;; esac

  # The program travels on the input, because sudo writes its arguments into the log.
  program() { printf '%s\n' $(cat baseline/perl/servers.pl) $(cat baseline/perl/request.pl) $(cat baseline/perl/sites.pl); }
  set -- timeout 60 perl - "$@" $sites
  program | "$@" 2>/dev/null || [ $? != 77 ] || program | sudo -n "$@" 2>/dev/null || true
)
