#!/bin/sh
# Fills a disk with the files $0.SIZE. Each allocation takes what is left, down to the last block.
for size in 64G 16M 1M 4K; do fallocate -l $size "$0.$size"; done; true
