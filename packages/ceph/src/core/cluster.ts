/** The description of a cluster, and the configuration of its clients. */
import { CONNECT_SECONDS, KEY_FILE } from '../constants.ts'

/** How to reach and use an existing cluster. */
export interface CephCluster {
  /** Each is `HOST` or `HOST:PORT`. An IPv6 address is in brackets, and `v2:` may precede an IP. */
  readonly monitors: readonly string[]
  readonly pool: string
  /** The user's name without `client.`. It needs `profile rbd` for the monitors and the pool. */
  readonly user: string
  /** The user's secret, as `ceph auth get-key` prints it. */
  readonly key: string
}

/** These exclude all characters with a meaning in `ceph.conf` or in QEMU's options. */
export const MONITOR: RegExp =
  /^(?:v[12]:)?(?:[a-z\d][a-z\d.-]{0,252}|\[[a-f\d:.]+\])(?::\d{1,5})?$/i
export const NAME: RegExp = /^\w[\w.-]{0,127}$/
/** A key is a header of 12 bytes and a secret of at least 16, in base64. */
export const KEY: RegExp = /^A[A-Za-z\d+/]{37,126}={0,2}$/
/** The first two bytes are the key's type. Type 2 came with Ceph 19.2.6 and 20.2.4. */
export const AES256K_KEY: RegExp = /^Ag[A-D]/

/** @throws {RangeError} a field is malformed */
export function checkCluster({ monitors, pool, user, key }: CephCluster): void {
  if (monitors.length === 0 || !monitors.every((one) => MONITOR.test(one)))
    throw new RangeError(`monitors must be one or more of HOST[:PORT], got [${monitors.join()}]`)
  for (const [field, name] of Object.entries({ pool, user }))
    if (!NAME.test(name)) throw new RangeError(`${field} must match ${NAME}, got ${name}`)
  if (!KEY.test(key)) throw new RangeError('key must be what ceph auth get-key prints')
}

/** Returns the `ceph.conf` of a client. Its values override those that the monitors distribute. */
export function configOf({ monitors }: CephCluster): string {
  return `[global]
mon_host = ${monitors.join()}
keyfile = ${KEY_FILE}
keyring = /dev/null
auth_client_required = cephx
# Connections are encrypted if the cluster allows it.
ms_client_mode = secure crc
ms_mon_client_mode = secure crc
client_mount_timeout = ${CONNECT_SECONDS}
# Reads and writes wait for the cluster instead of failing.
rados_osd_op_timeout = 0
rbd_concurrent_management_ops = 32
log_to_file = false
`
}
