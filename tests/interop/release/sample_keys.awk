# Prints the keys of a sample core.yaml that have no keys below them, including those in comments. The fields of a list's
# entries are printed as those of the entry 0. A comment counts as a key if at most one word or list follows its colon.

# Puts a key on a stack of open keys, below the last one that begins further left, and returns its path.
function push(stack, column, name, begins_entry,    depth, parent) {
  for (depth = depths[stack] + 0; depth > 0 && columns[stack, depth] >= column; ) --depth
  parent = paths[stack, depth]
  if (begins_entry) is_list[parent] = 1
  has_keys[parent] = 1
  depths[stack] = ++depth
  columns[stack, depth] = column
  return paths[stack, depth] = (parent == "" ? "" : parent (parent in is_list ? ".0." : ".")) name
}

/^ *(# *)?- *$/ { entry_line = NR + 1 }

{
  line = $0
  is_comment = sub(/^ *# ?/, "", line)
  if (is_comment) line = substr($0, 1, index($0, "#") - 1) line
  sub(/ +#.*/, "", line)
  if (line !~ /^ *(- +)?[A-Za-z_][A-Za-z0-9_.-]*:( |$)/) next
  colon = index(line, ":")
  if (is_comment && substr(line, colon + 1) !~ /^ *([^ ]*|\[.*\]|".*") *$/) next
  column = match(line, /[A-Za-z_]/)
  name = substr(line, column, colon - column)
  begins_entry = line ~ /^ *-/ || NR == entry_line
  if (is_comment) {
    found[push("all", column, name, begins_entry)] = 1
    next
  }
  # Keys in comments do not change where the real ones stand.
  found[push("real", column, name, begins_entry)] = 1
  depths["all"] = depths["real"]
  for (i = 1; i <= depths["real"]; ++i) {
    columns["all", i] = columns["real", i]
    paths["all", i] = paths["real", i]
  }
}

END { for (path in found) if (!(path in has_keys)) print path }
