# stamp FILE prints a number that changes when somebody writes to the file. To open it makes a
# client of NFS ask its server.
stamp() { { stat -L -c '%d %i %s %y %z' -- "$1" <"$1"; } 2>/dev/null | cksum | cut -d ' ' -f 1; }
