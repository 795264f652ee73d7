/** Wires one member of a store: its directory, its links and its replica. */
import { checkRange, type Clock, type NodeId } from '@mycelium/interface'
import { ABORT_OPTIONS, checkOptions, checkType } from '@mycelium/interface/arguments'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import { createUptimeClock } from '@mycelium/interface/system'
import { createTlsChannels, type TlsChannels } from '@mycelium/rhizomorph'
import { VOTERS_MAX } from '../constants.ts'
import { votersWanted } from '../core/plan-members.ts'
import type { FencedCalls } from '../fenced-writes.ts'
import { LOCK_OPTIONS } from '../lock.ts'
import type { PrimaryStatus } from '../primary-status.ts'
import { READY_OPTIONS } from '../primary-ready.ts'
import { createPrimary, type Primary } from '../primary.ts'
import { READ_OPTIONS } from '../client/check-arguments.ts'
import { PUT_OPTIONS } from '../simple-calls.ts'
import { createPrimaryTransports } from '../transports.ts'
import { OPEN_POLICY } from '../write-policy.ts'
import { Bootstrap } from './bootstrap.ts'
import { lead } from './lead.ts'
import { deriveMemberKeys } from './member-keys.ts'
import { MemberLinks } from './member-links.ts'
import { parseAddress, resolveStoreConfig, type StoreConfig } from './store-config.ts'
import { openStoreDirectory } from './store-directory.ts'
import type { Store, StoreOptions } from './store-types.ts'
import { watchPrefix } from './watch-prefix.ts'

/** The fewest voters of which one may lose its disk. A store that can have them waits for them. */
const VOTERS_SAFE = 3
/** The leases of `@mycelium/storage` and `@mycelium/ram`. */
const LIBRARY_LEASE_PREFIXES = ['volume/', 'ram/']

/**
 * Opens one member of a replicated key-value store. Make the same call on every member and at every
 * start. It resolves once this member listens; `ready` waits for the others.
 *
 * @throws {TypeError} if an option is unknown, missing or malformed
 * @throws {RangeError} if the secret is weak, or there are no members or too many
 * @throws {StoreInUseError} `ERR_SPORES_IN_USE`
 * @throws {ForeignDirectoryError} `ERR_SPORES_FOREIGN_DIRECTORY`
 */
export async function openStore(options: StoreOptions): Promise<Store> {
  const config = resolveStoreConfig(options)
  const { self, members, logger } = config
  options.signal?.throwIfAborted()
  await using opening = new AsyncDisposableStack()
  const { folder, isEmpty } = opening.use(await openStoreDirectory(config.directory, self))
  const clock = createUptimeClock()
  const channels = opening.use(await createMemberChannels(clock, config))
  const links = new MemberLinks({ clock, logger, channels }, self)
  const failureOf = (peer: NodeId): string | undefined => links.failureOf(peer)
  const transport = links.transport('bootstrap')
  const bootstrap = new Bootstrap({ clock, transport, failureOf }, { folder, members })
  const votersMin = Math.min(VOTERS_SAFE, votersWanted(members.length, VOTERS_MAX))
  const primary = createPrimary(
    { clock, logger, policy: OPEN_POLICY, transports: createPrimaryTransports(links) },
    { votersMin, ...(!isEmpty && { folder }) },
  )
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
  })().catch((error: unknown) => failed.abort(error))
  const parts = opening.move()
  let closing: Promise<void> | undefined
  const close = (): Promise<void> =>
    (closing ??= (async (): Promise<void> => {
      closed.abort()
      await joining
      await parts.disposeAsync()
      await linking
    })())

  return storeOf(
    {
      config,
      primary,
      failed: failed.signal,
      status: () => statusOf(primary, bootstrap, failed.signal),
    },
    { clock, channels, peers: () => links.peers(), close },
  )
}

async function createMemberChannels(clock: Clock, config: StoreConfig): Promise<TlsChannels> {
  const { self, members, listen } = config
  const keyOf = await deriveMemberKeys(config.secret)
  const { certificate, privateKey } = keyOf(self)
  const peers = members
    .filter((node) => node !== self)
    .map((node) => {
      return { node, fingerprint: keyOf(node).fingerprint, paths: [parseAddress('members', node)] }
    })
  return createTlsChannels({ clock }, { local: self, certificate, privateKey, peers, listen })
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
  readonly primary: Primary & FencedCalls
  /** Aborts if the founding fails. */
  readonly failed: AbortSignal
  readonly status: () => PrimaryStatus
}

/** A lock replaces its lease's record, in which a volume or a replicated memory keeps its state. */
function checkLockName(name: string): void {
  checkType('name', name, 'string')
  const prefix = LIBRARY_LEASE_PREFIXES.find((one) => name.startsWith(one))
  if (prefix === undefined) return
  throw new RangeError(`name must not begin with ${prefix}, which a library uses, got ${name}`)
}

/** Creates the public object. Unlike the calls that it passes on, it refuses unknown options. */
function storeOf(
  { config: { self, members }, primary, failed, status }: StoreParts,
  rest: Pick<Store, 'clock' | 'channels' | 'peers' | 'close'>,
): Store {
  const { state, leases } = primary
  const store: Store = {
    ...rest,
    self,
    members,
    state,
    leases,
    status,
    ready: async (options) => {
      checkOptions('ready', options, READY_OPTIONS)
      checkRange('voters', options?.voters ?? 1, [1, votersWanted(members.length, VOTERS_MAX)])
      const signal = AbortSignal.any([failed].concat(options?.signal ?? []))
      await primary.ready({ ...options, signal })
    },
    put: async (key, value, options) => {
      checkOptions('put', options, PUT_OPTIONS)
      return await primary.put(key, value, options)
    },
    get: async (key, options) => {
      checkOptions('get', options, READ_OPTIONS)
      return await primary.get(key, options)
    },
    delete: async (key, options) => {
      checkOptions('delete', options, ABORT_OPTIONS)
      return await primary.delete(key, options)
    },
    lock: async (name, work, options) => {
      checkOptions('lock', options, LOCK_OPTIONS)
      checkLockName(name)
      return await primary.lock(name, work, options)
    },
    lead: (name, work, options) => lead(store, { name, work }, options),
    watch: (prefix, options) => {
      checkType('prefix', prefix, 'string')
      checkOptions('watch', options, ABORT_OPTIONS)
      return watchPrefix(state, prefix, options ?? {})
    },
    [Symbol.asyncDispose]: rest.close,
  }
  return store
}
