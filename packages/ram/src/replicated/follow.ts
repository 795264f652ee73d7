import type { FencingEpoch, NodeId } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import { RefusedError } from '../errors.ts'
import type { Region } from '../region-types.ts'
import { StandbyReplica } from '../standby.ts'
import { type MemoryConfig, purposeOf } from './config.ts'
import { RETRY_MS } from './constants.ts'

export interface FollowInit {
  readonly region: Region
  readonly primary: NodeId
  readonly epoch: FencingEpoch
  readonly incarnation: string
  /** Called with the image hash of each checkpoint, before that is acknowledged. */
  applied(root: bigint): void
  report(reason: Error): void
  readonly signal: AbortSignal
}

/**
 * Receives the checkpoints of one primary, and dials again whenever the channel ends. It resolves
 * after `signal` has aborted, when nothing writes to the region any more.
 */
export async function follow(config: MemoryConfig, init: FollowInit): Promise<void> {
  const { channels, clock } = config.cluster
  const { region, primary, epoch, incarnation, signal } = init
  await using standby = new StandbyReplica(
    { region },
    { name: config.name, mayBlock: true, onApplied: ({ version }) => init.applied(version.root) },
  )
  standby.addEventListener('refused', ({ detail }) => {
    init.report(new RefusedError(detail.code, detail.text))
  })
  let detached = Promise.withResolvers<Error | undefined>()
  standby.addEventListener('detached', ({ detail }) => detached.resolve(detail.reason))
  signal.addEventListener('abort', () => detached.resolve(undefined))
  for (; !signal.aborted; await pause(RETRY_MS, signal, clock)) {
    detached = Promise.withResolvers()
    try {
      const purpose = purposeOf(config, epoch) + incarnation
      const channel = await channels.open(primary, purpose, { signal })
      await standby.attach(channel).catch((error: unknown) => {
        channel.abort(errorOf(error))
        throw error
      })
      const reason = await detached.promise
      if (reason !== undefined) throw reason
    } catch (error) {
      if (!signal.aborted) init.report(errorOf(error))
    }
  }
}
