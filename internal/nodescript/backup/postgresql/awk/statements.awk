# Gives the program that follows this file each whole statement of a dump as $0, without comments and without the commands of psql.
!open && (/^(--|\\)/ || !NF) { next }
{
  text = text $0
  for (i = 1; i <= length($0); i++) {
    c = substr($0, i, 1)
    if (c == open) open = ""; else if (!open && (c == "\"" || c == "\047")) open = c
  }
  if (open || !/;$/) { text = text "\n"; next }
  $0 = text; text = ""
}
# identifier returns the name at the start of a text, and leaves what follows it in rest.
function identifier(s, word) {
  match(s, /^(("[^"]*")+|[^ ;"]+)/)
  word = substr(s, 1, RLENGTH); rest = substr(s, RLENGTH + 1)
  if (word ~ /^"/) { word = substr(word, 2, length(word) - 2); gsub(/""/, "\"", word) }
  return word
}
