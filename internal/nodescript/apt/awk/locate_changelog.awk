# Reads the list of a package from tar -tv. It prints "file PATH", "link PACKAGE", "none" or "damaged" for the changelog in the
# directory that the variable doc names.
{ listed = 1 }
$6 == doc && $7 == "->" { sub(/\/$/, "", $8); sub(/.*\//, "", $8); folder = "link " $8 }
$6 != doc "/changelog.Debian.gz" && $6 != doc "/changelog.gz" { next }
{ found = "file " $6 }
$7 == "->" { parts = split($8, part, "/"); found = parts > 1 ? "link " part[parts - 1] : "file " doc "/" $8 }
$6 ~ /Debian.gz$/ { debian = found; next }
{ other = found }
END { print (debian ? debian : folder ? folder : other ? other : listed ? "none" : "damaged") }
