#!/bin/sh
# Mounts a tmpfs with the options $0 on $ROOT, and runs the other arguments.
mount -n -t tmpfs -o "$0" tmpfs "$ROOT"
ip link set lo up
exec "$@"
