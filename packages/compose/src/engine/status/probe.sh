#!/bin/sh
# Runs each line of its input. It waits a minute for another, because a start costs far more than an
# answer.
# shellcheck disable=SC3045 # BusyBox has read -t
while read -r -t 60 line; do eval "$line"; done
