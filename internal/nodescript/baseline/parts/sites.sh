# shellcheck shell=sh disable=SC2046,SC2086
# Prints what the host's sites answer. It takes the arguments of a look, and passes those of the form KEY=VALUE to sites.pl.
# A look reads the rest of the host meanwhile, because sites can be slow.
list_sites() (
  set -f
  sites=''
  for word; do
    case $word in *=*) sites="$sites $word" ;; esac
  done
  [ -n "$sites" ] && listening=$(ss -Hlnt 2>/dev/null) || exit 0
  set --
  for word in $listening; do
    case $word in *:80 | *:443) case " $* " in *" listener=$word "*) ;; *) set -- "$@" "listener=$word" ;; esac ;; esac
  done
  echo host:sites
  case $*$sites in *listener=* | *site=*) ;; *) echo end; exit ;; esac

  # The program travels on the input, because sudo writes its arguments into the log.
  program() {
    printf '%s\n' $(cat baseline/perl/servers.pl) $(cat baseline/perl/backends.pl)
    printf '%s\n' $(cat baseline/perl/request.pl) $(cat baseline/perl/sites.pl)
  }
  set -- timeout 60 perl - "$@" $sites
  program | "$@" 2>/dev/null || [ $? != 77 ] || program | sudo -n "$@" 2>/dev/null || true
)
