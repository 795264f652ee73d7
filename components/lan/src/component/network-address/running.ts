import type { Providing } from '@mycelium/component'
import { networkNameOf } from '../../core/mdns.ts'
import { PORT_MAX } from '../../core/ports.ts'
import type { Accept, AddressDeps } from './candidate.ts'
import type { NetworkAddress, NetworkAddressContext } from './context.ts'
import { OwnAddress } from './own-address.ts'
import { NETWORK_ADDRESS, VPN_ADDRESS } from './store.ts'

/** Creates the component. */
export function createNetworkAddress(
  deps: AddressDeps,
): Providing<Record<never, never>, NetworkAddressContext> {
  const ports = new Map<number, Accept>()
  const name = (): string => networkNameOf(deps.membership.status().network?.name ?? '')
  const user = { ports, isServing: () => ports.size > 0, names: () => [name()] }
  const address = new OwnAddress(deps, NETWORK_ADDRESS, user)
  const networkAddress: NetworkAddress = {
    serve: (init) => {
      const served = addPorts(ports, init)
      address.allowAllocation()
      return { [Symbol.asyncDispose]: () => served.disposeAsync().then(() => address.wake()) }
    },
    current: () => ({ name: name(), ...address.status }),
    release: async (own, options) => {
      if ([...ports.keys()].every((port) => own.includes(port))) await address.release(options)
    },
  }
  return {
    start: () => address.start(),
    handlers: {},
    provides: {
      networkAddress,
      createVpnAddress: (vpn) => new OwnAddress(deps, VPN_ADDRESS, vpn),
    },
    offers: () => address.offers,
    [Symbol.asyncDispose]: () => address[Symbol.asyncDispose](),
  }
}

/** Adds ports to `all` until the result is disposed of. */
function addPorts(
  all: Map<number, Accept>,
  { ports, accept }: Parameters<NetworkAddress['serve']>[0],
): InstanceType<typeof AsyncDisposableStack> {
  if (ports.some((port) => !Number.isInteger(port) || port < 1 || port > PORT_MAX || all.has(port)))
    throw new RangeError(`ports must be 1 to ${PORT_MAX} and not served yet, got ${ports.join()}`)
  const added = new AsyncDisposableStack()
  for (const port of ports) {
    all.set(port, accept)
    added.defer(() => void all.delete(port))
  }
  return added
}
