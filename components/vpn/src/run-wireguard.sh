#!/bin/sh
# Runs wireguard-go without root. The arguments are the command of `prepareWireGuardProgram`, whose
# files only root can read, and the name of the interface. The `echo` fails if the daemon has died
# before the death signal was set.
as_nobody='setpriv --reuid=65534 --regid=65534 --clear-groups'
mount -n -t tmpfs -o mode=0755,nosuid,nodev tmpfs /run
cp "$0" /run/loader
cp -R "$2" /run/lib
cp "$3" /run/wireguard-go
chmod -R a+rX /run
install -d -o 65534 -m 0700 /run/wireguard
if ! $as_nobody test -w /dev/net/tun; then
  mount -n -t tmpfs -o mode=0755 tmpfs /dev/net
  mknod -m 0666 /dev/net/tun c 10 200
fi
echo 1 > /proc/sys/net/ipv4/ip_forward
echo >&2
exec $as_nobody --pdeathsig=KILL --bounding-set=-all,+net_admin --inh-caps=-all,+net_admin \
  --ambient-caps=+net_admin /run/loader "$1" /run/lib /run/wireguard-go "$4" >&2
