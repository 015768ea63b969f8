# Turns paths, each with a NUL at its end, into lines for restic's --exclude-file that match only those paths.
# restic reads $NAME as a variable, and drops the blanks at the end of a line.
$/ = "\0";
while (<STDIN>) {
  chomp;
  s/[][*?\\]/\\$&/g;
  s/\$/\$\$/g;
  s/[\x00-\x1f]/[^ -~]/g;
  print "$_/\n";
}
