# Starts, supervises and stops the engine. The other end is ../../src/core/compose-guest.ts.

# The key and certificate share one atomically written file. The key never leaves the guest.
identity=/data/guest/engine.pem

make_identity() {
  [ -s $identity ] && return
  openssl req -config /dev/null -x509 -newkey ed25519 -noenc -subj /CN=engine -days 36500 \
    -keyout $identity.new -out $identity.new 2> /run/check &&
    sync && mv $identity.new $identity && sync ||
    fail "cannot make the engine's key: $(tail -n 1 /run/check)"
}

# ask METHOD PATH [FILE]: prints the engine's response, and fails on an error status
ask() {
  body=${3-/dev/null}
  {
    printf '%s %s HTTP/1.0\r\nContent-Length: %s\r\n\r\n' "$1" "$2" "$(stat -c %s "$body")"
    cat "$body"
  } | nc.openbsd -U /run/docker.sock 2> /dev/null |
    awk 'NR == 1 { status = $2 } { print } END { exit status !~ /^2/ }'
}

# keep_running PROGRAM ARGUMENT...: restarts it, backing off to 32 s if it ends within a minute
keep_running() {
  # A busy Go program wakes a monitor thread every 20 us. With this slack, it waits for a tick.
  echo 4000000 > /proc/self/timerslack_ns
  pause=1
  until [ -e /run/stopping ]; do
    began=$(date +%s)
    rm -f "/run/$1.pid"
    "$@" > /run/log 2>&1
    code=$?
    [ -e /run/stopping ] && return
    [ $(($(date +%s) - began)) -lt 60 ] || pause=1
    say "$1 ended with exit code $code, and starts again in $pause s"
    sleep $pause
    # Without an engine nobody can read its log.
    tail -n 3 /var/log/messages | sed -n 's/.* engine: \(failed to start daemon\)/guest: \1/p'
    pause=$((pause < 32 ? pause * 2 : 32))
  done
}

# configure PATH: replaces a configuration file by the input. Until the disks are mounted, PATH is a
# pipe, on which its program waits after seconds of initializing itself.
configure() {
  cat > "$1.own"
  if [ -p "$1" ] && [ ! -e /run/stopping ]; then
    { mv "$1.own" "$1" && cat "$1"; } > "$1"
  else
    mv "$1.own" "$1"
  fi
}

# keep_containers true|false: whether containers keep running when the engine stops
keep_containers() {
  {
    printf '{"live-restore":%s,"labels":["mycelium.subnets=1"],' "$1"
    # A deploy stores the default bridge and the address pools, which avoid the LAN's subnets.
    sed 's/^{//; s/}$/,/' /srv/mycelium/subnets.json 2> /dev/null
    sed 's/^{//; s|/usr/bin/crun|/run/bin/crun|' /etc/docker/daemon.json
  } | configure /run/daemon.json
}

# Its idle connections are probed after 5 minutes instead of 15 s: see ../keepalive.c.
dockerd() { /etc/guest/keepalive dockerd "$@"; }

# clear_stale_task ID: starts a container that the engine has refused with "task ID: already exists"
# The engine gives containerd 30 s to delete the task of a container that has ended. If a stall
# outlasts them, the shim deletes the task while containerd keeps the shim. The engine then finds no
# task to delete, and can create none. containerd forgets a shim that has died.
clear_stale_task() {
  ask GET "/containers/$1/json" | grep -q '"Running":false' || return 0
  # One refusal may be logged several times.
  mkdir "/run/clearing-$1" 2> /dev/null || return 0
  echo "the stale task of the container $1 is cleared"
  for shim in $(pidof containerd-shim-runc-v2); do
    tr '\0' ' ' < "/proc/$shim/cmdline" | grep -q " -id $1 " && kill -KILL "$shim"
  done
  # If containerd needs longer, this start is refused and logged, which leads to another attempt.
  sleep 2
  rmdir "/run/clearing-$1"
  ask POST "/containers/$1/start" > /dev/null
}

# await COMMAND...: tries often at first, and once a second if that has not helped for a minute
await() {
  tries=0
  until "$@"; do usleep $(((tries += 1) < 600 ? 100000 : 1000000)); done
}

# The engine listens early, and answers once it has started.
pings() { [ -S /run/docker.sock ] && ask GET /_ping > /dev/null; }
await_engine() { await pings; }

# Restarts the engine once it has removed the stale endpoints of an interrupted container start.
# By then it has reserved their published ports, and it frees those only for an endpoint that a
# sandbox lists. So it would refuse the container for good (Moby 26.1: `restorePortAllocations` and
# `cleanupLocalEndpoints` in `libnetwork`). The other containers keep running.
free_stale_ports() {
  await_engine
  echo 'the engine is restarted, because it may hold the ports of an interrupted start'
  if pid=$(cat /run/dockerd.pid) && kill "$pid"; then
    while [ -e "/proc/$pid" ]; do sleep 0.2; done
    await_engine
  fi
  rmdir /run/stale-ports
}

# Copies the engine's warnings and errors from input to output, and repairs what its log names.
watch_log() {
  while IFS= read -r line; do
    case $line in
      *' level=info msg="Removing stale endpoint '*)
        # An endpoint that cannot be removed is logged at each start, and causes only one restart.
        id=${line##*(}
        mkdir "/run/endpoint-${id%%)*}" 2> /dev/null && mkdir /run/stale-ports 2> /dev/null &&
          { free_stale_ports & } ;;
      *' level=info '*) continue ;;
      *'create task for container'*': already exists'*)
        id=${line%%': already exists'*}
        clear_stale_task "${id##* }" &
    esac
    printf '%s\n' "$line"
  done
}

# Starts the engine's programs. They wait for `release_engine` before they use a disk.
start_engine() {
  echo 300 > /proc/sys/net/ipv4/tcp_keepalive_time
  mkfifo /run/log /run/containerd.toml /run/daemon.json
  watch_log <> /run/log | logger -t engine &
  keep_running containerd --config /run/containerd.toml &
  keep_running dockerd --config-file /run/daemon.json --pidfile /run/dockerd.pid \
    --containerd /run/containerd/containerd.sock --storage-driver overlay2 \
    --host unix:///run/docker.sock --host tcp://0.0.0.0:2376 \
    --tlsverify --tlscacert /run/boot/ca.pem --tlscert $identity --tlskey $identity &
  engine=$!
}

release_engine() {
  configure /run/containerd.toml < /etc/guest/containerd.toml
  # If the engine does not reach containerd, it waits a second or more before its next try.
  await [ -S /run/containerd/containerd.sock ]
  keep_containers true
}

# The engine ends the containers, each with its own signal and timeout. Stopped one by one, they
# would count as stopped by their owner.
stop_engine() {
  for _ in $(seq 60); do [ -e /run/stale-ports ] && sleep 1 || break; done
  touch /run/stopping
  keep_containers false
  for _ in $(seq 20); do
    ask GET /info | grep -q '"LiveRestoreEnabled":true' || break
    kill -HUP "$(cat /run/dockerd.pid)"
    sleep 0.2
  done
  [ -s /run/dockerd.pid ] && kill "$(cat /run/dockerd.pid)" && wait $engine
}

# On a different scratch disk, containers lack their volumes, so Compose recreates both. If
# none has a volume, they stay.
forget_containers_of_other_disk() {
  [ -b /dev/vdc ] && [ ! -e /run/volumes-kept ] || return 0
  uuid=$(superblock /dev/vdc 104 16)
  [ "$uuid" = "$(cat /data/guest/scratch 2> /dev/null)" ] && return
  if grep -qs '"Type":"volume"' /var/lib/docker/containers/*/config.v2.json; then
    for id in $(ls /var/lib/docker/containers); do
      ask DELETE "/containers/$id?force=1" > /dev/null
    done
  fi
  echo "$uuid" > /data/guest/scratch
}

start_project() {
  release_engine
  await_engine
  while [ -e /run/stale-ports ]; do sleep 1; done
  /etc/guest/wrappers firewall > /run/log 2>&1 || say 'cannot apply the rules of its firewall'
  say 'engine has started'
  ask GET /images/mycelium-tools/json > /dev/null ||
    ask POST /images/load /usr/share/mycelium/tools.tar > /run/log
  forget_containers_of_other_disk
  sum=$(sed '1,/BEGIN CERT/d; /END CERT/,$d' $identity | base64 -d | sha256sum)
  say "engine certificate sha256 ${sum%% *}"
  say 'engine is ready'
  for pause in 2 10 30 60 300 0; do
    [ -e /srv/mycelium/boot ] || break
    sh /srv/mycelium/boot > /run/log 2>&1 && say 'project is up' && return
    say 'project did not come up'
    sleep $pause
  done
  # A host that takes the guest over has not seen what it printed before.
  while sleep 5 && [ ! -e /srv/mycelium/boot ] && [ -z "$(ls -A /srv/project)" ]; do
    say "engine certificate sha256 ${sum%% *}"
  done
}
