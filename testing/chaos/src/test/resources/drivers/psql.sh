#!/bin/sh
# Runs the query for each connection string of the input, and prints one line for each.
while IFS= read -r dsn; do
  "$1" -XAtw -d "$dsn" -c "$2" 2>&1 | paste -s
done
