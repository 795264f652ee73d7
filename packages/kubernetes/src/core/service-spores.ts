/** Which services a machine publishes to the network, by the EndpointSlices of Kubernetes. */
import type { Resource } from './objects.ts'

/** Begins the name of each. */
export const SPORE_PREFIX = 'k8s.'
/** Of a name, and of a list, in the registry. */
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

export interface Spore {
  /** Multiaddrs of its pods here, one for each port. */
  readonly endpoints: readonly string[]
  /** Each of these pods with its first TCP port. */
  readonly targets: readonly { readonly host: string; readonly port: number }[]
}

/**
 * By name, `k8s.SERVICE.NAMESPACE`, for those with a ready pod on this machine.
 *
 * @param machine - `prefix` begins the addresses of its pods: a slice that somebody wrote by hand
 * must not lead members anywhere else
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
      // Not `ready`: that is true of all pods where a Service publishes those that are not.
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

/** The first address of its range is the machine's own. */
function isPod(host: string, prefix: string): boolean {
  return host.startsWith(prefix) && Number(host.slice(prefix.length)) > 1
}
