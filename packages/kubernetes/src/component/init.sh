#!/bin/sh
# The init process of the programs' namespace. It prints a line when it is ready, and then reaps
# orphans.
echo; sleep infinity; exit
