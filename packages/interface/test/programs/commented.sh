#!/bin/sh
# A header.
for word; do
  # A comment.
  echo "$#"
done
