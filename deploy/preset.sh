# shellcheck shell=bash
# prepare_preset [release|pinned] installs the compiler and the libraries of a CMake
# preset, and sets $preset, $build (its directory) and $cmake. The default is
# "release", with Debian's packages, where there is apt-get.
# shellcheck disable=SC2034  # The callers use the variables.
prepare_preset() {
  preset=${1:-$(command -v apt-get >/dev/null && echo release || echo pinned)}
  if [[ $preset == pinned ]]; then
    build=build-pinned cmake=$PWD/build-pinned/libraries/bin/cmake
    deploy/pinned/install
  else
    build=build cmake=cmake
    deploy/packages.sh
  fi
}

# configure_preset [CMAKE_ARGUMENT...] prints nothing unless it fails.
# shellcheck disable=SC2120  # The arguments are optional.
configure_preset() {
  local output
  output=$("$cmake" --preset "$preset" "$@" 2>&1) && return
  echo "$output" >&2
  [[ $preset == pinned ]] ||
    echo "If this system's libraries are too old, use ./quickstart --pinned." >&2
  return 1
}
