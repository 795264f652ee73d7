#!/bin/sh
# Drops the cached pages of the larger files in `$0`. A file may vanish meanwhile.
find "$0" -type f -size +64k -exec dd if={} iflag=nocache count=0 \; 2>&-; true
