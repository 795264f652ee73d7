#!/bin/sh
# Starts 40 busy loops, and then prints a line.
for _ in $(seq 40); do while :; do :; done & done; echo; wait
