# SPDX-License-Identifier: Apache-2.0
# What scripts/run and scripts/cluster share: they build the program, and pass their variables to `castellan dev`.

check_port() {
  [[ $2 =~ ^[1-9][0-9]{0,4}$ && $2 -le 65530 ]] && return
  echo "$1=$2: give a port from 1 to 65530" >&2
  exit 1
}

options=()
if [ -n "${CASTELLAN_PORT:-}" ]; then
  check_port CASTELLAN_PORT "$CASTELLAN_PORT"
  options+=(--port "$CASTELLAN_PORT")
fi
if [ -n "${CASTELLAN_HTTP_PORT:-}" ]; then
  [ "$CASTELLAN_HTTP_PORT" = off ] || check_port CASTELLAN_HTTP_PORT "$CASTELLAN_HTTP_PORT"
  options+=(--http-port "$CASTELLAN_HTTP_PORT")
fi

# Sets $program to CASTELLAN_BIN, or to the build that `make install` uses too.
build_program() {
  program=${CASTELLAN_BIN:-}
  [ -z "$program" ] || return 0
  program=$PWD/build/release/castellan
  scripts/setup build
  [ -f "$program" ] || echo "Building the server. The first build takes several minutes, and later ones take seconds."
  NINJA_STATUS=${NINJA_STATUS:-'[%p, step %f of %t, %e s] '} scripts/build -p release castellan
}

# hint_at_port_variable TARGET FILE: `castellan dev` names its own option for a port in use, and make has a variable.
hint_at_port_variable() {
  local port=${CASTELLAN_PORT:-9092}
  if [ -z "${CASTELLAN_PORT:-}" ] && [ -f "$2" ]; then
    port=$(sed -n 's|^listeners=PLAINTEXT://localhost:\([0-9]*\).*|\1|p' "$2")
  fi
  if [ -n "$port" ] && grep -qsE "^ *[0-9]+: [0-9A-F]+:$(printf %04X "$port") [0-9A-F:]+ 0A " /proc/net/tcp /proc/net/tcp6; then
    echo "Another program listens on port $port. To choose another port: make $1 CASTELLAN_PORT=19092" >&2
  fi
}
