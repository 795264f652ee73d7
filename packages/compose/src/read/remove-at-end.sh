#!/bin/sh
# Waits for the end of its input, which comes when its parent dies, and then removes the directory
# $1.
read -r _; command -p rm -rf -- "$1"
