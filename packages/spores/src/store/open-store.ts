/** Wires one member of a store: its directory, its links and its replica. */
import { checkRange, type Clock, type NodeId } from '@mycelium/interface'
import { checkOptions } from '@mycelium/interface/arguments'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import { createUptimeClock } from '@mycelium/interface/system'
import { createTlsChannels, type TlsChannels, type TlsGuestsInit } from '@mycelium/rhizomorph'
import { VOTERS_MAX } from '../constants.ts'
import { votersWanted } from '../core/plan-members.ts'
import { withDiskFullCode } from '../full-disk.ts'
import type { PrimaryStatus } from '../primary-status.ts'
import { READY_OPTIONS } from '../primary-ready.ts'
import { createServingPrimary, type Primary, type ServingPrimary } from '../primary.ts'
import { createPrimaryTransports } from '../transports.ts'
import { OPEN_POLICY } from '../write-policy.ts'
import { Bootstrap } from './bootstrap.ts'
import { clientsAsGuests, ClientServer } from './client-server.ts'
import { deriveMemberKeys, type MemberKeys } from './member-keys.ts'
import { MemberLinks } from './member-links.ts'
import { createStoreCalls } from './store-calls.ts'
import { parseAddress, resolveStoreConfig, type StoreConfig } from './store-config.ts'
import { openStoreDirectory } from './store-directory.ts'
import type { Store, StoreOptions } from './store-types.ts'

/** The fewest voters of which one may lose its disk. A store that can have them waits for them. */
const VOTERS_SAFE = 3

/**
 * Opens one member of a replicated key-value store. Make the same call on every member and at every
 * start. It resolves once this member listens; `ready` waits for the others.
 *
 * @throws {TypeError} if an option is unknown, missing or malformed
 * @throws {RangeError} if the secret is weak, or there are no members or too many
 * @throws {StoreInUseError} `ERR_SPORES_IN_USE`
 * @throws {ForeignDirectoryError} `ERR_SPORES_FOREIGN_DIRECTORY`
 * @throws {DiskFullError} `ERR_RAFT_DISK_FULL`
 */
export async function openStore(options: StoreOptions): Promise<Store> {
  return await openMember(options).catch((error: unknown) => {
    throw withDiskFullCode(options?.directory, error)
  })
}

async function openMember(options: StoreOptions): Promise<Store> {
  const config = resolveStoreConfig(options)
  const { self, members, logger } = config
  options.signal?.throwIfAborted()
  await using opening = new AsyncDisposableStack()
  const { folder, isEmpty } = opening.use(await openStoreDirectory(config.directory, self))
  const clock = createUptimeClock()
  const keys = await deriveMemberKeys(config.secret)
  const guests = clientsAsGuests(keys, (channel) => void clients.serve(channel))
  const channels = opening.use(createMemberChannels({ clock, keys, guests }, config))
  const links = new MemberLinks({ clock, logger, channels }, self)
  const failureOf = (peer: NodeId): string | undefined => links.failureOf(peer)
  const transport = links.transport('bootstrap')
  const bootstrap = new Bootstrap({ clock, transport, failureOf }, { folder, members })
  const votersMin = Math.min(VOTERS_SAFE, votersWanted(members.length, VOTERS_MAX))
  const primary = createServingPrimary(
    { clock, logger, policy: OPEN_POLICY, transports: createPrimaryTransports(links) },
    { votersMin, resumesWithRoom: true, ...(!isEmpty && { folder }) },
    { quotaBytes: config.quotaBytes },
  )
  const clients: ClientServer = new ClientServer({ clock, logger, links, primary }, config)
  await opening.use(primary).start()
  await channels.start()
  options.signal?.throwIfAborted()

  const closed = new AbortController()
  const peers = members.filter((member) => member !== self)
  const linking = links.run(peers, closed.signal)
  const failed = new AbortController()
  const joining = (async (): Promise<void> => {
    if (!isEmpty) return
    await bootstrap.run(closed.signal)
    if (!closed.signal.aborted) primary.setFolder?.(folder)
  })().catch((error: unknown) => failed.abort(withDiskFullCode(folder, error)))
  const parts = opening.move()
  const close = async (): Promise<void> => {
    closed.abort()
    await joining
    await parts.disposeAsync()
    await linking
  }

  const createToken = (): Promise<string> => Promise.resolve(keys.createToken())
  return storeOf(
    {
      config,
      primary,
      failed: failed.signal,
      status: () => statusOf(primary, bootstrap, failed.signal),
    },
    { clock, channels, peers: () => links.peers(), createToken, close },
  )
}

function createMemberChannels(
  deps: { readonly clock: Clock; readonly keys: MemberKeys; readonly guests: TlsGuestsInit },
  { self, members, listen }: StoreConfig,
): TlsChannels {
  const { clock, guests } = deps
  const { keyOf } = deps.keys
  const { certificate, privateKey } = keyOf(self)
  const peers = members
    .filter((node) => node !== self)
    .map((node) => {
      return { node, fingerprint: keyOf(node).fingerprint, paths: [parseAddress('members', node)] }
    })
  return createTlsChannels(
    { clock },
    { local: self, certificate, privateKey, peers, listen, guests },
  )
}

function statusOf(primary: Primary, bootstrap: Bootstrap, failed: AbortSignal): PrimaryStatus {
  if (failed.aborted) {
    const error = failed.reason as Error
    return { phase: 'failed', isLeader: false, error, message: error.message }
  }
  const status = primary.status()
  if (status.phase !== 'client') return status
  const message = `the store is not founded yet: ${bootstrap.obstacle}`
  return { phase: 'searching', isLeader: false, message }
}

interface StoreParts {
  readonly config: StoreConfig
  readonly primary: ServingPrimary
  /** Aborts if the founding fails. */
  readonly failed: AbortSignal
  readonly status: () => PrimaryStatus
}

/** Creates the public object. */
function storeOf(
  { config: { self, members }, primary, failed, status }: StoreParts,
  rest: Pick<Store, 'clock' | 'channels' | 'peers' | 'createToken' | 'close'>,
): Store {
  const { state, leases } = primary
  const ready: Store['ready'] = async (options) => {
    checkOptions('ready', options, READY_OPTIONS)
    checkRange('voters', options?.voters ?? 1, [1, votersWanted(members.length, VOTERS_MAX)])
    const signal = AbortSignal.any([failed].concat(options?.signal ?? []))
    await primary.ready({ ...options, signal })
  }
  const calls = createStoreCalls({ ...rest, state, leases, ready })
  return { ...rest, ...calls, self, members, leases, status, ready }
}
