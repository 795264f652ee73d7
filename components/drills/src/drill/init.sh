#!/bin/sh
# The init process of a drill's namespace. It runs its arguments, and reaps orphans meanwhile.
"$@"; exit "$?"
