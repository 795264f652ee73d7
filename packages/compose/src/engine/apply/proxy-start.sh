#!/bin/sh
# The command of the proxy's container. It is part of the service's definition, so any change
# outside the comments replaces the proxy of every project.
#
# HAProxy needs a certificate to start, so a missing one is replaced by one for no real name.
#
# Its watchdog ends it after two seconds of CPU time without progress, and a guest's kernel counts
# the time in which its vCPU stood still as CPU time. HAProxy 3.0 has no setting for that, but it
# runs without the watchdog if it cannot create a timer (`src/wdt.c`). Each timer counts against the
# limit of pending signals, which therefore is 0. Ordinary signals still arrive.
# shellcheck disable=SC3045 # BusyBox has ulimit -i
set -eu; umask 077
for kind in local domain; do
  file=/run/$kind.pem
  cp /certificates/$kind.pem $file 2> /dev/null ||
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -quiet -subj /CN=$kind.invalid -keyout $file -out $file 2> /dev/null
done
printf '%s\n' "$PROXY_CONFIG" > /run/haproxy.cfg
: > /run/pins
ulimit -i 0
exec haproxy -db -f /run/haproxy.cfg
