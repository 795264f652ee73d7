import { rename } from 'node:fs/promises'
import { join } from 'node:path'
import { privateKeyFromRaw } from '@libp2p/crypto/keys'
import { multiaddr } from '@multiformats/multiaddr'
import {
  examine,
  firstOf,
  type InputOf,
  type NodeCommands,
  NotRunningError,
  type Paths,
  UsageError,
} from '@mycelium/component'
import { execute, type NodeCommand } from '@mycelium/component/host'
import { diskRefusalOf } from '@mycelium/disk'
import { createFabric, createSystemClock, createSystemRandom, lazyTls } from '@mycelium/fabric'
import {
  AuditDamagedError,
  createFileStore,
  IdentityWriteError,
  type JoinInit,
  recoveryOf,
  unpackIdentity,
} from '@mycelium/identity'
import type { AbortOptions, Logger } from '@mycelium/interface'
import { createDispatcher } from './dispatcher.ts'
import type { Executor } from './handlers.ts'
import { withClockSkew } from './join-clock.ts'
import { createLogger } from './logger.ts'
import {
  type NodeParts,
  type NodePartsInit,
  offlineContextOf,
  openNodeParts,
} from './node-parts.ts'
import { configOf } from './read-config.ts'

/**
 * Both sides load TLS during their first dial, which can time out on a busy machine. So a join
 * retries once if a dial fails after at least this long.
 */
const SLOW_DIAL_MS = 3_000
const SILENT: Logger = { log: () => {} }

/** Executes one command in this process, without a daemon. */
export async function executeOffline(
  name: string,
  options: unknown,
  init: { readonly paths: Paths } & AbortOptions,
): Promise<unknown> {
  const { paths, signal } = init
  const effective = await configOf(paths)
  const { spec } = effective.composition.command(name)
  const { data: input, complaint } = examine(spec.input, options)
  if (complaint !== undefined) throw new UsageError(complaint)
  signal?.throwIfAborted()
  if (name === 'identity.restore') {
    await restore(paths, input as InputOf<NodeCommands['identity.restore']>, signal && { signal })
    return await executeOffline('identity.show', {}, init)
  }
  const command = { name, input }
  const run = (access: Required<NodePartsInit>['access']): Promise<unknown> =>
    executeOn({ paths, effective, access }, command, init)
  // Read-only commands must also work on a disk that rejects writes.
  if (spec.authority !== 'read' && name !== 'identity.backup') return await run('repair')
  try {
    // A read leaves a damaged audit log in place, but a backup has to be audited.
    return await run(name === 'identity.backup' ? 'repair' : 'write')
  } catch (thrown) {
    const error = firstOf(thrown)
    if (diskRefusalOf(error) === undefined && !(error instanceof AuditDamagedError)) throw error
    return await run('read').catch((next: unknown) => {
      // There is no identity yet, and the first error explains why none can be created.
      throw next instanceof IdentityWriteError ? error : next
    })
  }
}

async function executeOn(
  init: NodePartsInit,
  command: NodeCommand,
  { signal }: AbortOptions,
): Promise<unknown> {
  await using parts = await openNodeParts({ logger: SILENT }, init)
  const { composition, config } = init.effective
  const judge = composition.components.find(({ isJudge }) => isJudge)
  if (judge && (await judge.isWantedAtStart?.(config, init.paths))) {
    await (await judge.loadOffline?.())?.open?.(offlineContextOf(parts, judge))
  }
  const logger = createLogger({ level: 'error', form: 'text', write: () => {}, unixMs: Date.now })
  const executor: Executor = {
    parts,
    logger,
    call: async (owner, { name, input }, options) => {
      const part = await owner.loadOffline?.()
      const handler = part?.handlers?.(offlineContextOf(parts, owner))[name]
      if (handler === undefined) throw new NotRunningError(init.paths.socket)
      return await handler(input, options)
    },
    irreplaceable: async () => {
      const asked = composition.components.map(async (owner) => {
        const part = await owner.loadOffline?.()
        return (await part?.irreplaceable?.(offlineContextOf(parts, owner))) ?? []
      })
      return (await Promise.all(asked)).flat()
    },
    join: (token) => joinNetwork(parts, token, signal && { signal }),
    rejoin: (token) => joinNetwork(parts, token, { ...(signal && { signal }), isRejoin: true }),
    tokenAddresses: () => init.effective.config.announce,
  }
  return await execute(createDispatcher(executor), command, signal && { signal })
}

/**
 * Restores an identity backup. It runs before the node is opened, which would create a new
 * identity.
 */
async function restore(
  { dataFolder }: Paths,
  { backup, passphrase }: InputOf<NodeCommands['identity.restore']>,
  options: AbortOptions = {},
): Promise<void> {
  await using store = await createFileStore({ folder: join(dataFolder, 'identity') })
  const packed = Uint8Array.from(Buffer.from(backup, 'base64'))
  await unpackIdentity({ store }, { backup: packed, passphrase }, options)
  // The existing audit log was signed by another identity, so it is moved aside.
  const audit = join(dataFolder, 'audit')
  await rename(audit, `${audit}-${Date.now()}`).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error
  })
}

/** Joins a network through a temporary fabric, which is stopped afterwards. */
async function joinNetwork(
  { membership }: NodeParts,
  token: string,
  { isRejoin = false, ...options }: AbortOptions & { readonly isRejoin?: boolean } = {},
): Promise<void> {
  const deps = { clock: createSystemClock(), random: createSystemRandom() }
  await using fabric = createFabric(deps, {
    privateKey: privateKeyFromRaw(membership.nodePrivateKey()),
    connectionEncrypters: [membership.secure(lazyTls())],
    services: { membership: membership.service },
    listen: [],
  })
  await fabric.start(options)
  let mayRedial = true
  const init: JoinInit = {
    ...options,
    dial: async (address, { signal }) => {
      const dial = (): Promise<unknown> =>
        fabric.libp2p.dial(multiaddr(address), signal && { signal })
      const since = deps.clock.now()
      await dial().catch((error: unknown) => {
        if (!mayRedial || deps.clock.now() - since < SLOW_DIAL_MS) throw error
        mayRedial = false
        return dial()
      })
    },
  }
  const joined = isRejoin
    ? recoveryOf(membership).rejoin(token, init)
    : membership.join(token, init)
  await joined.catch(async (error: unknown) => {
    throw await withClockSkew(error, { fabric, token, ...options })
  })
}
