import {
  examine,
  firstOf,
  type InputOf,
  JUDGE_HOOK,
  type NodeCommands,
  NotRunningError,
  type Paths,
  UsageError,
} from '@mycelium/component'
import { execute, type NodeCommand } from '@mycelium/component/host'
import { diskRefusalOf } from '@mycelium/disk'
import { AuditDamagedError, IdentityWriteError } from '@mycelium/identity'
import type { AbortOptions, Logger } from '@mycelium/interface'
import {
  joinNetwork,
  type NodePartsInit,
  offlineContextOf,
  openNodeParts,
  restoreIdentity,
} from '@mycelium/membership'
import type { EffectiveConfig } from '../config/config.ts'
import { removeLedger } from '../config/network-settings.ts'
import { configOf } from '../config/read-config.ts'
import { createDispatcher } from '../daemon/dispatcher.ts'
import type { Executor } from '../daemon/handlers.ts'
import { createLogger } from '../daemon/logger.ts'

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
    await restoreIdentity(
      paths,
      input as InputOf<NodeCommands['identity.restore']>,
      signal && { signal },
    )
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
  init: Omit<NodePartsInit, 'config'> & { readonly effective: EffectiveConfig },
  command: NodeCommand,
  { signal }: AbortOptions,
): Promise<unknown> {
  const { composition, config } = init.effective
  await using parts = await openNodeParts({ logger: SILENT }, { ...init, config })
  const judge = composition.components.find(({ startsFor }) => startsFor?.includes(JUDGE_HOOK))
  if (judge && (await judge.isWantedAtStart?.(config, init.paths))) {
    await (await judge.loadOffline?.())?.open?.(offlineContextOf(parts, judge))
  }
  const logger = createLogger({ level: 'error', form: 'text', write: () => {}, unixMs: Date.now })
  const executor: Executor = {
    parts,
    logger,
    effective: () => init.effective,
    composition: () => composition,
    forgetSettings: () => removeLedger(init.paths),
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
