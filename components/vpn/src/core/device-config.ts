import { KEEPALIVE_SECONDS } from '../constants.ts'

/** The MTU of a device's tunnel. It leaves room for mobile networks, PPPoE and DS-Lite. */
const MTU = 1_280

/** What a device must know, apart from its private key. */
export interface DeviceProfile {
  /** Its own IPv4 address. */
  readonly address: string
  readonly nameServer: string
  /** The server's public key, in base64. */
  readonly serverKey: string
  /** The server's public `HOST:PORT`. */
  readonly endpoint: string
  /** The subnets of the guests. */
  readonly routes: readonly string[]
}

/** Returns the file that the WireGuard apps and wg-quick(8) import. */
export function renderConfig(profile: DeviceProfile, privateKey: string): string {
  const { address, nameServer, serverKey, endpoint, routes } = profile
  return `[Interface]
PrivateKey = ${privateKey}
Address = ${address}/32
DNS = ${nameServer}
MTU = ${MTU}

[Peer]
PublicKey = ${serverKey}
Endpoint = ${endpoint}
AllowedIPs = ${[`${nameServer}/32`, ...routes].join(', ')}
PersistentKeepalive = ${KEEPALIVE_SECONDS}
`
}
