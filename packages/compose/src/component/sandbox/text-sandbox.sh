#!/bin/sh
# Creates the root directory of Compose with the programs in the directory $0, checks that the
# loader $1 runs there, and runs the other arguments. The link gives each copy the same path for the
# reader and for Compose.
mount -n -t tmpfs -o size=16m,mode=0700,nosuid,nodev tmpfs "$ROOT"
mkdir "$ROOT$PROGRAM" "$ROOT/dev"
: > "$ROOT/dev/null"
ln -s / "$ROOT$ROOT"
mount -n --bind "$0" "$ROOT$PROGRAM"
mount -n -o remount,bind,ro "$ROOT$PROGRAM"
unshare --user --root="$ROOT" "$1" --version > /dev/null
shift
exec "$@"
