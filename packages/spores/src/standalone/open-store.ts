/** Wires one member of a store: its directory, its links and its replica. */
import { type AbortOptions, KeyValueClosedError } from '@mycelium/interface'
import { createUptimeClock } from '@mycelium/interface/system'
import { createTlsChannels } from '@mycelium/rhizomorph'
import { withDiskFullCode } from '../primary/full-disk.ts'
import { createServingPrimary, type ServingPrimary } from '../primary/primary.ts'
import { createPrimaryTransports, PRIMARY_TRANSPORT } from '../transports.ts'
import { clientsAsGuests, ClientServer, STORE_POLICY } from './client-server.ts'
import { openOnPort } from './free-port.ts'
import { deriveMemberKeys } from './links/member-keys.ts'
import { MemberLinks, pingWhenSilent } from './links/member-links.ts'
import { createMembership } from './membership.ts'
import { refuseOlderMembers } from './older-members.ts'
import { createBackupCalls } from './store-backup.ts'
import { createStoreCalls } from './store-calls.ts'
import { resolveStoreConfig } from './store-config.ts'
import { checkListed, openStoreDirectory } from './store-directory.ts'
import { readinessOf } from './store-readiness.ts'
import { storeStatusOf } from './store-status.ts'
import type { Store, StoreOptions } from './store-types.ts'
import { witnessDepsOf } from './store-witness.ts'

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
  return await openOnPort(options, openMember).catch((error: unknown) => {
    throw withDiskFullCode(options?.directory, error)
  })
}

async function openMember(options: StoreOptions): Promise<Store> {
  const config = resolveStoreConfig(options)
  const { self, members, listen, witness, logger } = config
  options.signal?.throwIfAborted()
  await checkListed(config)
  await using opening = new AsyncDisposableStack()
  const { folder, isEmpty } = opening.use(await openStoreDirectory(config.directory, self))
  const clock = createUptimeClock()
  const keys = await deriveMemberKeys(config.secret)
  const guests = clientsAsGuests(keys, (channel) => void clients.serve(channel))
  const tls = { ...keys.keyOf(self), local: self, peers: [], listen, guests }
  const channels = opening.use(
    createTlsChannels({ clock, idleKeepAlive: pingWhenSilent(self) }, tls),
  )
  const links = new MemberLinks({ clock, logger, channels }, self)
  const { bootstrap, roster } = createMembership(
    { clock, logger, keys, channels, links, primary: () => primary },
    { folder, members, witness },
  )
  const votersMin = Math.min(VOTERS_SAFE, config.votersMax)
  const third = witness && { third: witnessDepsOf(keys, { self, witness }) }
  const primary: ServingPrimary = createServingPrimary(
    { clock, logger, policy: STORE_POLICY, transports: createPrimaryTransports(links), ...third },
    { votersMin, resumesWithRoom: true, sharesWakeUps: true, ...(!isEmpty && { folder }) },
    { quotaBytes: config.quotaBytes },
    {
      listing: () => roster.listing(),
      isRemoved: () => roster.isRemoved,
      hasFailed: (node) => roster.hasFailed(node),
    },
  )
  const clients: ClientServer = new ClientServer(
    { clock, logger, links, primary },
    { self, members: () => roster.contacts(), isRemoved: () => roster.isRemoved },
  )
  await opening.use(primary).start()
  await channels.start()
  options.signal?.throwIfAborted()

  const closed = new AbortController()
  const linking = Promise.all([roster.run(closed.signal), links.run(closed.signal)])
  const failed = new AbortController()
  const joining = (async (): Promise<void> => {
    if (!isEmpty) return
    await bootstrap.run(closed.signal)
    if (!closed.signal.aborted) primary.setFolder?.(folder)
  })().catch((error: unknown) => failed.abort(withDiskFullCode(folder, error)))
  const parts = opening.move()
  const close = async (): Promise<void> => {
    closed.abort(new KeyValueClosedError())
    await joining
    await parts.disposeAsync()
    await linking
  }

  const signalOf = (given: AbortOptions | undefined): AbortSignal =>
    AbortSignal.any([failed.signal, closed.signal].concat(given?.signal ?? []))
  const { ready, changes } = readinessOf({ primary, roster, signalOf }, config.votersMax)
  const { state, leases } = primary
  const refuseOlder = (): Promise<void> => refuseOlderMembers(links.transportOf(PRIMARY_TRANSPORT))
  return {
    ...createStoreCalls({ clock, state, leases, ready: changes.available, close }),
    ...createBackupCalls({ clock, self, primary, roster, refuseOlder, joining, signalOf }),
    ...{ self, members, leases, channels, ready, changes },
    peers: () => links.peers(),
    status: () =>
      storeStatusOf(primary.status(), { bootstrap, roster, failed: failed.signal, votersMin }),
    createToken: () => refuseOlder().then(keys.createToken),
  }
}
