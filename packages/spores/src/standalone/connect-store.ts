/** Wires a client of a store: its links to the members, and the calls that go over them. */
import type { NodeId } from '@mycelium/interface'
import { checkOptions, checkType, type Shape } from '@mycelium/interface/arguments'
import { createSystemRandom, createUptimeClock } from '@mycelium/interface/system'
import { GroupClient } from '../client/primary-client.ts'
import { createPrimaryLeases } from '../leases/primary-leases.ts'
import { createPrimaryTransports } from '../transports.ts'
import { ClientLinks } from './client-links.ts'
import { followGroup } from './follow-group.ts'
import { createClientCalls } from './store-calls.ts'
import { checkMembers } from './store-config.ts'
import type { ConnectOptions, StoreClient } from './store-types.ts'
import { decodeToken } from './links/token.ts'

const OPTIONS: Shape<ConnectOptions> = {
  members: 'array',
  token: 'string',
  logger: 'object?',
  signal: 'signal?',
}

/**
 * Connects to a store as a client, which needs no directory and no port, and has no vote. It
 * resolves once one member has accepted it, and reconnects by itself from then on.
 *
 * @throws {TypeError} if an option is unknown, missing or malformed, as the members' secret is
 * @throws {TokenRefusedError} `ERR_SPORES_TOKEN` if no listed member is of the token's store
 * @throws {KeyValueUnavailableError} `ERR_KV_UNAVAILABLE` if no member accepts it within 10 s. With
 * a `signal`, it tries until that aborts.
 */
export async function connectStore(options: ConnectOptions): Promise<StoreClient> {
  checkType('options', options, 'object')
  checkOptions('connectStore', options, OPTIONS)
  const logger = options.logger ?? { log: (): void => {} }
  checkType('logger', logger, ['log'])
  const init = { members: checkMembers(options.members), token: decodeToken(options.token ?? '') }
  options.signal?.throwIfAborted()
  const deps = { clock: createUptimeClock(), random: createSystemRandom(), logger }
  await using opening = new AsyncDisposableStack()
  const members = opening.use(new ClientLinks(deps, init))
  const transports = createPrimaryTransports(members.links)
  const nodes = (): readonly NodeId[] => members.links.peers()
  const causes = { obstacle: () => members.obstacle(), isStore: true }
  const state = opening.use(
    new GroupClient({ ...deps, ...causes, transport: transports.primary, nodes }, {}),
  )
  const leases = opening.use(
    createPrimaryLeases(
      { ...deps, transport: transports.leases, leaders: state.leaders },
      { isTransportReliable: true },
    ),
  )
  followGroup(state, transports.primary, members.closed)
  await members.connect(options.signal)
  const parts = opening.move()
  return createClientCalls({ clock: deps.clock, state, leases, close: () => parts.disposeAsync() })
}
