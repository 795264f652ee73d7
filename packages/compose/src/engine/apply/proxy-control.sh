#!/bin/sh
# The operations of the daemon in the proxy's container. The first argument names one.
set -eu; umask 077
admin() { nc 127.0.0.1 "$ADMIN_PORT"; }

# NAME: prints a handshake, with the certificate that clients get.
show() {
  openssl s_client -connect 127.0.0.1:443 -servername "$1" < /dev/null 2>&1 || echo | admin
}

# KIND SUBJECT NAMES: makes a key, and prints its request. On a full disk this already fails.
request() {
  openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -quiet \
    -subj "/CN=$2" -addext "subjectAltName=$3" -keyout /run/new.key
  cat /run/new.key > "$KEPT_FOLDER/$1.key"
}

# KIND CHAIN: serves the chain with that key, and keeps both once HAProxy has accepted them.
# It may be repeated if its answer was lost.
install() {
  cd "$KEPT_FOLDER"; file=/run/$1.pem
  [ -e "$1.key" ] || case $(cat "$1.pem") in "$2"*) exit 0; esac
  printf '%s\n' "$2" | cat - "$1.key" > "$1.next"
  said=$({ echo "set ssl cert $file <<"; grep . "$1.next"; echo; } | admin
    echo "commit ssl cert $file" | admin)
  # shellcheck disable=SC2086 # the answer becomes one line
  case $said in *Success!*) ;; *) echo "abort ssl cert $file" | admin; echo $said >&2; exit 1; esac
  sync "$1.next"; mv "$1.next" "$1.pem"; rm "$1.key"; sync .
}

# SERVICE [CONTAINER]: sends new requests to this container, or to all again.
pin() {
  if [ $# = 1 ]; then echo "del map $PINS $1" | admin
  elif echo "set map $PINS $1 $2" | admin | grep -q .; then
    # shellcheck disable=SC2251 # it is the exit code
    ! echo "add map $PINS $1 $2" | admin | grep . >&2
  fi
}

# SECONDS ADDRESSES: waits until no request is in progress at any of these, one per line.
drain() {
  end=$(($(date +%s) + $1))
  while sleep 1.1 && [ "$(date +%s)" -lt $end ]; do
    echo 'show sess all' | admin | grep -qF "$2" || break
  done
}

for _ in $(seq 60); do echo | admin > /dev/null 2>&1 && break; sleep 0.5; done
"$@"
