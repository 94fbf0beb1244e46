# Finds the releases of KONVERGE_LAB_PROGRAMS. Without that variable there are none.

# usage: supplied NAME [PREFIX]   prints the directories of the versions that start with PREFIX, oldest first
supplied() {
  [ ! -d "${IN_PROGRAMS:-/nonexistent}/$1" ] || find "$IN_PROGRAMS/$1" -mindepth 1 -maxdepth 1 -name "${2-}*" | sort -V
}
# usage: newest NAME [PREFIX]
newest() { supplied "$@" | tail -n 1; }
