# shellcheck shell=bash
# phase NAME COMMAND... runs the command, prints how long it took, and returns
# its status. It also appends that line to the file $TRIREME_PHASES, if set.
phase() {
  local -r name=$1 start=$SECONDS
  local status=0
  "${@:2}" || status=$?
  print_time $((SECONDS - start)) "$name" | tee -a "${TRIREME_PHASES:-/dev/null}"
  return "$status"
}

# print_time SECONDS NAME
print_time() { printf 'time: %2d min %02d s  %s\n' $(($1 / 60)) $(($1 % 60)) "$2"; }
