#!/bin/sh
# Runs a program in the cgroup whose file `cgroup.procs` is $0.
echo $$ > "$0" && exec "$@"
