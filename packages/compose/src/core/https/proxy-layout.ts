/** The shell scripts that run in the proxy's container. Values reach them only as arguments. */

/** A project has one certificate from the network's CA, and one for its names in the domain. */
export const CERTIFICATE_KINDS = ['local', 'domain'] as const
export type CertificateKind = 'local' | 'domain'

/** The port of HAProxy's runtime API, on the loopback interface of its own container. */
export const ADMIN_PORT = 9_999
/** The map from a service to the one container that gets its requests during an update. */
export const PINS = '/run/pins'
/** The directory in the container in which keys and certificates are kept. */
export const KEPT_FOLDER = '/certificates'
export const CONFIG_VARIABLE = 'PROXY_CONFIG'

export const servedFile = (kind: string): string => `/run/${kind}.pem`

const NEW_KEY = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -quiet'
const PRELUDE = `set -eu; umask 077
admin() { nc 127.0.0.1 ${ADMIN_PORT}; }
for _ in $(seq 60); do echo | admin > /dev/null 2>&1 && break; sleep 0.5; done`

/**
 * HAProxy needs a certificate to start, so a missing one is replaced by one for no real name.
 *
 * Its watchdog ends it after two seconds of CPU time without progress, and a guest's kernel counts
 * the time in which its vCPU stood still as CPU time. HAProxy 3.0 has no setting for that, but it
 * runs without the watchdog if it cannot create a timer (`src/wdt.c`). Each timer counts against
 * the limit of pending signals, which therefore is 0. Ordinary signals still arrive.
 */
export const START_SCRIPT: string = `set -eu; umask 077
for kind in ${CERTIFICATE_KINDS.join(' ')}; do
  file=${servedFile('$kind')}
  cp ${KEPT_FOLDER}/$kind.pem $file 2> /dev/null ||
    openssl req -x509 ${NEW_KEY} -subj /CN=$kind.invalid -keyout $file -out $file 2> /dev/null
done
printf '%s\\n' "$${CONFIG_VARIABLE}" > /run/haproxy.cfg
: > ${PINS}
ulimit -i 0
exec haproxy -db -f /run/haproxy.cfg`

/** The operations of the daemon. Each comment names the arguments. */
export const PROXY_SCRIPTS: Readonly<
  Record<'show' | 'request' | 'install' | 'pin' | 'drain', string>
> = {
  // NAME: prints a handshake, with the certificate that clients get.
  show: `${PRELUDE}
openssl s_client -connect 127.0.0.1:443 -servername "$1" < /dev/null 2>&1 || echo | admin`,
  // KIND SUBJECT NAMES: makes a key, and prints its request. On a full disk this already fails.
  request: `${PRELUDE}
openssl req -new ${NEW_KEY} -subj "/CN=$2" -addext "subjectAltName=$3" -keyout /run/new.key
cat /run/new.key > "${KEPT_FOLDER}/$1.key"`,
  // KIND CHAIN: serves the chain with that key, and keeps both once HAProxy has accepted them.
  // It may be repeated if its answer was lost.
  install: `${PRELUDE}
cd ${KEPT_FOLDER}; file=${servedFile('$1')}
[ -e "$1.key" ] || case $(cat "$1.pem") in "$2"*) exit 0; esac
printf '%s\\n' "$2" | cat - "$1.key" > "$1.next"
said=$({ echo "set ssl cert $file <<"; grep . "$1.next"; echo; } | admin
  echo "commit ssl cert $file" | admin)
case $said in *Success!*) ;; *) echo "abort ssl cert $file" | admin; echo $said >&2; exit 1; esac
sync "$1.next"; mv "$1.next" "$1.pem"; rm "$1.key"; sync .`,
  // SERVICE [CONTAINER]: sends new requests to this container, or to all again.
  pin: `${PRELUDE}
if [ $# = 1 ]; then echo "del map ${PINS} $1" | admin
elif echo "set map ${PINS} $1 $2" | admin | grep -q .; then
  ! echo "add map ${PINS} $1 $2" | admin | grep . >&2
fi`,
  // SECONDS ADDRESSES: waits until no request is in progress at any of these, one per line.
  drain: `${PRELUDE}
end=$(($(date +%s) + $1))
while sleep 1.1 && [ "$(date +%s)" -lt $end ]; do
  echo 'show sess all' | admin | grep -qF "$2" || break
done`,
}
