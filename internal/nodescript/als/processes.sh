#: name alsbot-processes
# Prints NAME=PID for each process that supervisord has started. Their command lines don't have their names, but supervisord
# puts the name into each one's environment. Nothing else of the environment is printed: it may hold secrets.
LC_ALL=C ps axeww -o pid= -o ppid= -o args= | awk '
  $1 !~ /^[0-9]+$/ { next }
  ($3 " " $4 " " $5 " ") ~ /(^|[ \/])supervisord / { supervisor[$1] = 1; seen = 1 }
  match($0, / SUPERVISOR_PROCESS_NAME=[A-Za-z0-9_-]+/) { name[$1] = substr($0, RSTART + 25, RLENGTH - 25); parent[$1] = $2 }
  END {
    for (pid in name) if (parent[pid] in supervisor) print "process " name[pid] "=" pid
    if (seen) print "supervisord=yes"
  }'
