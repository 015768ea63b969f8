# Reads the properties ExecStart, Environment and EnvironmentFiles of a unit from busctl, and prints each word of its command.
# It fails unless the unit has one command, which runs the program in the variable program. The variable apostrophe has that character.
function split_words(text, words,   i, c, n, quote, inside) {
  for (i = 1; i <= length(text); i++) {
    c = substr(text, i, 1)
    if (quote == "" && c ~ /[ \t]/) { inside = 0; continue }
    if (!inside++) words[++n] = ""
    if (c == "\\") words[n] = words[n] substr(text, ++i, 1)
    else if (c == quote) quote = ""
    else if (quote == "" && (c == "\"" || c == apostrophe)) quote = c
    else words[n] = words[n] c
  }
  return n
}
function assign(line,   name, parts) {
  if (!match(line, /^[ \t]*[A-Za-z_][A-Za-z0-9_]*=/)) return
  name = substr(line, 1, RLENGTH - 1); line = substr(line, RLENGTH + 1); sub(/^[ \t]*/, "", name)
  value[name] = NR == 3 && line ~ "^[\"" apostrophe "]" && split_words(line, parts) == 1 ? parts[1] : line
}
NR == 1 { split_words($0, command) }
NR == 2 { n = split_words($0, field); for (i = 3; i <= n; i++) assign(field[i]) }
NR == 3 { n = split_words($0, field); for (i = 3; i <= n; i += 2) while ((getline line <field[i]) > 0) assign(line) }
END {
  if (command[2] != 1 || command[3] !~ "/" program "$") exit 1
  for (i = 5; i < 5 + command[4]; i++) {
    word = command[i]; done = ""
    if (word ~ /^[$][A-Za-z_][A-Za-z0-9_]*$/) {
      n = split_words(value[substr(word, 2)], field)
      for (j = 1; j <= n; j++) print field[j]
      continue
    }
    while (match(word, /[$][{][A-Za-z0-9_]*[}]/)) {
      done = done substr(word, 1, RSTART - 1) value[substr(word, RSTART + 2, RLENGTH - 3)]; word = substr(word, RSTART + RLENGTH)
    }
    print done word
  }
}
