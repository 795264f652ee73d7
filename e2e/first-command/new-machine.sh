#!/bin/sh
# usage: sh e2e/first-command/new-machine.sh [--tests] [--debian-13]
#
# Builds the root file system of a new machine: Debian 12 with only its own nodejs, which is Node
# 18, npm, git and g++. Clones the committed state into it, and runs the README's first command,
# `npm run demo`. It then runs `npm test`: the tests of one package, or with --tests all of them.
# With --debian-13, the machine has that release and its Node 20.
#
# Needs root. It reuses this machine's apt sources and options, npm settings, certificates, name
# resolution and proxies. Everything runs in private namespaces, so all its processes and mounts end
# with this script. Its files are removed then, or by the next run.
set -eu
cd "${0%/*}/../.."
folder=$PWD/node_modules/.cache/new-machine
root=$folder/root

say() { echo "new-machine: $*"; }

# ---- Inside the namespaces ----------------------------------------------------------------------

install_debian() {
  say "installing Debian $1 with nodejs, npm, git and g++"
  sh test-support/debian-root.sh "$root" nodejs,npm,git,g++ "$1"
  apt-config dump | grep -E '^Acquire::(https?|Check|Retries)[^ ]* ".+";' \
    >"$root/etc/apt/apt.conf.d/90host" || :
}

# Mounts the file $1 of this machine read-only at $2 in the new one.
lend() {
  [ -f "$1" ] || return 0
  mkdir -p "$root${2%/*}"
  [ -e "$root$2" ] || : >"$root$2"
  mount --bind -o ro "$1" "$root$2"
}

# Replaces this process with a shell in the new machine that runs each of the commands $*.
enter() {
  mount --bind "$root" "$root"
  mount -t proc proc "$root/proc"
  mount --rbind /sys "$root/sys"
  mount --rbind /dev "$root/dev"
  mount -t tmpfs -o mode=1777 shm "$root/dev/shm"
  certificates=${NODE_EXTRA_CA_CERTS-}
  for file in /etc/resolv.conf /etc/hosts /etc/ssl/certs/ca-certificates.crt "$certificates"; do
    lend "$file" "$file"
  done
  lend "$(npm config get userconfig)" /root/.npmrc
  lend "$(npm config get globalconfig)" /etc/npmrc
  cd "$root"
  pivot_root . mnt
  # shellcheck disable=SC2016,SC2046 # expanded by the inner shell; names and values are words
  exec chroot . env -i $(env | grep -iE '^(https?|no|all)_proxy=|^NODE_EXTRA_CA_CERTS=') \
    HOME=/root LANG=C.UTF-8 PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    sh -euc '
      umount --lazy /mnt
      cd /root/mycelium
      for command in "$@"; do
        echo "new-machine: $command"
        began=$(date +%s)
        status=0
        $command || status=$?
        echo "new-machine: $command: exit code $status after $(($(date +%s) - began)) s"
        [ "$status" = 0 ] || exit "$status"
      done
    ' sh "$@"
}

if [ "${1-}" = --inside ]; then
  install_debian "$2"
  shift 2
  git clone --quiet . "$root/root/mycelium"
  enter 'node --version' 'npm --version' "$@"
fi

# ---- Outside ------------------------------------------------------------------------------------

suite=bookworm
tests='npm test -- packages/interface'
for argument in "$@"; do
  case $argument in
    --tests) tests='npm test' ;;
    --debian-13) suite=trixie ;;
    *) sed -n 's/^# \(usage:.*\)/\1/p' "$0" >&2 && exit 2 ;;
  esac
done
[ "$(id -u)" = 0 ] || { say 'needs root; try: sudo sh e2e/first-command/new-machine.sh' && exit 3; }
mkdir -p "$folder"
exec 9>"$folder.lock"
flock --nonblock 9 || { say 'another one is at work here' && exit 1; }

child=
clean() {
  # Killing the namespace's first process ends all others, and removes their mounts.
  [ -z "$child" ] || kill -KILL "$child" || :
  # The removal is retried, because a dying process may still write.
  for _ in 1 2 3 4 5; do
    rm -rf --one-file-system "$folder" && break
    sleep 1
  done
}
trap clean EXIT
trap 'exit 129' HUP
trap 'exit 130' INT
trap 'exit 143' TERM
rm -rf --one-file-system "$folder"
mkdir -p "$root"
setpriv --pdeathsig KILL unshare --mount --pid --fork --kill-child --mount-proc \
  sh "$0" --inside "$suite" 'npm run demo' "$tests" &
child=$!
status=0
wait "$child" || status=$?
child=
exit "$status"
