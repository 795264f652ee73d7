/** Derives from EndpointSlices the services that a machine announces to the network. */
import type { Resource } from './objects.ts'

/** The name prefix of each announced service. */
export const SPORE_PREFIX = 'k8s.'
/** The service directory's limits on the length of a name and of a list. */
const NAME_LENGTH_MAX = 63
const ENDPOINTS_MAX = 64

export interface EndpointSlice extends Resource {
  readonly addressType: string
  readonly ports?: readonly { readonly port?: number; readonly protocol?: string }[] | null
  readonly endpoints?:
    | readonly {
        readonly addresses: readonly string[]
        readonly nodeName?: string
        readonly conditions?: { readonly serving?: boolean; readonly terminating?: boolean }
      }[]
    | null
}

/** The announcement of one service (a service spore), with its local targets. */
export interface Spore {
  /** The multiaddrs of its local pods, one for each port. */
  readonly endpoints: readonly string[]
  /** Each local pod with its first TCP port. */
  readonly targets: readonly { readonly host: string; readonly port: number }[]
}

/**
 * Returns the services with a ready pod on this machine, by the name `k8s.SERVICE.NAMESPACE`.
 *
 * @param machine - `prefix` is that of its pod addresses. Others are ignored, so that a
 * hand-written slice cannot send members elsewhere.
 */
export function sporesOf(
  slices: Iterable<EndpointSlice>,
  machine: { readonly name: string; readonly prefix: string },
): Map<string, Spore> {
  const spores = new Map<string, Spore>()
  for (const { metadata, addressType, ports, endpoints } of slices) {
    const service = metadata.labels?.['kubernetes.io/service-name']
    const name = `${SPORE_PREFIX}${service}.${metadata.namespace}`
    if (!service || addressType !== 'IPv4' || name.length > NAME_LENGTH_MAX) continue
    const open = (ports ?? []).flatMap(({ port, protocol = 'TCP' }) =>
      port === undefined ? [] : { port, protocol: protocol.toLowerCase() },
    )
    const port = open.find(({ protocol }) => protocol === 'tcp')?.port
    for (const { addresses, nodeName, conditions } of endpoints ?? []) {
      const [host = ''] = addresses
      // Do not use `ready`, which is always true if a Service publishes unready pods.
      if (conditions?.serving === false || conditions?.terminating) continue
      if (nodeName !== machine.name || !isPod(host, machine.prefix)) continue
      const tails = open.length > 0 ? open.map((one) => `/${one.protocol}/${one.port}`) : ['']
      const before = spores.get(name) ?? { endpoints: [], targets: [] }
      const all = new Set([...before.endpoints, ...tails.map((tail) => `/ip4/${host}${tail}`)])
      spores.set(name, {
        endpoints: [...all].sort().slice(0, ENDPOINTS_MAX),
        targets: port === undefined ? before.targets : [...before.targets, { host, port }],
      })
    }
  }
  return spores
}

/** True for a pod address. The first address of the range is the machine's own. */
function isPod(host: string, prefix: string): boolean {
  return host.startsWith(prefix) && Number(host.slice(prefix.length)) > 1
}
