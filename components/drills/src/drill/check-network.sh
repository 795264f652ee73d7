#!/bin/sh
# Checks for what VM networking needs, which not every user has.
command -v ip >/dev/null || { echo 'ip is missing: sudo apt-get install iproute2' >&2; exit 1; }
test -r /dev/net/tun && test -w /dev/net/tun && unshare -n ip link
