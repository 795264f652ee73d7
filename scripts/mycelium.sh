#!/bin/sh
# Launches the command `mycelium` in an installation from git (see scripts/prepare.sh).
root=$(dirname "$(readlink -f "$0")")/..
program=$root/packages/node/dist/bin.js
[ -e "$program" ] || {
  echo 'mycelium: it was not built; install it again with npm, and let that run scripts' >&2
  exit 3
}
# Prefers the packed Node, then that of a checkout (after `npm link`), then the one on the PATH.
for node in "$root/build/node" "$root/node_modules/.bin/node" node; do
  [ ! -x "$node" ] || break
done
exec "$node" "$program" "$@"
