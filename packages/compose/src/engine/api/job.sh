#!/bin/sh
# Sets up the shell of a job, and defines the functions that it can run. Most start no process.
# shellcheck disable=SC2174,SC3013 # only the last directory needs the mode; BusyBox has -ef
umask 077
mkdir -p "$OWN_FOLDER" && chmod 700 "$OWN_FOLDER" && mkdir -p -m 755 "$PROJECT_FOLDER"
cd "$PROJECT_FOLDER" || exit
kinds() {
  for path; do
    if [ -L "$path" ]; then echo link
    elif [ -d "$path" ]; then echo folder
    elif [ -f "$path" ]; then echo file
    elif [ -e "$path" ]; then echo other
    else echo none; fi
  done
}
hash_one() { sha256sum < "$1"; }
count_files() { find "$1" ! -type d | wc -l; }
remove_empty() { find "$1" -depth -type d -exec rmdir {} +; }
change_mode() { [ "$(stat -c %a "$1")" != "$2" ] || chmod "$3" "$1"; }
link_pairs() {
  while [ $# -gt 0 ]; do
    [ "$1" -ef "$2" ] || ln -f "$1" "$2" || return
    shift 2
  done
}
list_names() { [ ! -d "$1" ] || ls -1 "$1"; }
flush() { sync -f .; }
commit() {
  flush
  for name; do mv -f "$OWN_FOLDER/$name.next" "$OWN_FOLDER/$name" || return; done
  flush
}
remove_at_exit() {
  doomed=$1
  trap 'printf "DELETE /containers/%s?force=1&v=1 HTTP/1.0\r\n\r\n" "$doomed" |
    nc.openbsd -U /run/docker.sock > /dev/null' EXIT
}
# Creates each path that is missing. It takes a path, a kind, a mode and an owner for each.
create_missing() (
  set -e; umask 022
  while [ $# -gt 0 ]; do
    if [ ! -e "$1" ] && [ ! -L "$1" ]; then
      mkdir -p "${1%/*}"
      if [ "$2" = file ]; then : > "$1"; else mkdir "$1"; fi
      chown "$4" "$1"; chmod "$3" "$1"
    fi
    shift 4
  done
)
# Prints a line if there is a file with content, or a link, at a path or below it.
find_data() { [ ! -e "$1" ] || find "$1" ! -type d -size +0c -print -quit; }
# Moves the second path to the first, which has no data.
replace_empty() (umask 022; mkdir -p "${1%/*}" && rm -rf "$1" && mv "$2" "$1")
# Puts the first layer and its parents below the second. The overlay2 driver reads a layer's
# parents from its file `lower` at each mount, and names each by the id in its file `link`.
stack_layers() {
  link=$(cat "$1/link") && rest=$(cat "$1/lower") && printf %s "l/$link:$rest" > "$2/lower"
}
# Waits two minutes at most for the boot script, which may be waiting for a service's health.
waited=0
await_boot() {
  while [ -e "$TURN_FOLDER/boot" ] && [ $((waited += 1)) -le 120 ]; do
    sleep 1
  done
}
