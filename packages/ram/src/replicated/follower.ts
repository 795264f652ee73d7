import type { BulkChannel, FencingEpoch, NodeId } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import { RamClosedError, RefusedError } from '../errors.ts'
import type { Region } from '../region-types.ts'
import { type MemoryConfig, purposeOf } from './config.ts'
import { REDIAL_MS_MIN, RETRY_MS } from './constants.ts'

/** The system's errors for a connection that the other machine has refused or closed. */
const REFUSALS: ReadonlySet<unknown> = new Set(['ECONNREFUSED', 'ECONNRESET', 'EPIPE', 'ENOENT'])

export interface FollowerInit {
  readonly region: Region
  readonly primary: NodeId
  readonly epoch: FencingEpoch
  readonly incarnation: string
  /** Called with the image hash of each checkpoint, before that is acknowledged. */
  applied(root: bigint): void
  report(reason: Error): void
  /** Called if it cannot go on. */
  failed(reason: Error): void
}

/** Receives the checkpoints of one primary, and dials again whenever the channel ends. */
export class Follower {
  readonly primary: NodeId
  readonly epoch: FencingEpoch
  readonly #config: MemoryConfig
  readonly #init: FollowerInit
  readonly #stopping = new AbortController()
  readonly #stopped: Promise<void>
  #gone = new AbortController()
  #wasConnected = false

  constructor(config: MemoryConfig, init: FollowerInit) {
    this.primary = init.primary
    this.epoch = init.epoch
    this.#config = config
    this.#init = init
    this.#stopped = this.#run().catch((error: unknown) => init.failed(errorOf(error)))
  }

  /**
   * Aborts when the primary refuses a connection after it has accepted one. A primary that is only
   * silent, or has not started to listen yet, is not gone.
   */
  get gone(): AbortSignal {
    return this.#gone.signal
  }

  /** Resolves when nothing is acknowledged or written to the region any more. */
  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.#stopped
  }

  async #run(): Promise<void> {
    const { cluster, replication } = this.#config
    const { region, applied, report } = this.#init
    const { signal } = this.#stopping
    await using standby = replication.createReceiver(region, applied)
    standby.addEventListener('refused', ({ detail }) => {
      report(new RefusedError(detail.code, detail.text))
    })
    let detached = Promise.withResolvers<Error | undefined>()
    standby.addEventListener('detached', ({ detail }) => detached.resolve(detail.reason))
    signal.addEventListener('abort', () => detached.resolve(undefined))
    for (let delayMs = REDIAL_MS_MIN; !signal.aborted; delayMs = Math.min(2 * delayMs, RETRY_MS)) {
      detached = Promise.withResolvers()
      try {
        const channel = await this.#dial()
        const since = cluster.clock.now()
        await standby.attach(channel).catch((error: unknown) => {
          channel.abort(errorOf(error))
          throw error
        })
        const reason = await detached.promise
        if (cluster.clock.now() - since >= RETRY_MS) delayMs = REDIAL_MS_MIN
        if (reason !== undefined) throw reason
      } catch (error) {
        if (!signal.aborted) report(errorOf(error))
      }
      await pause(delayMs, signal, cluster.clock)
    }
  }

  async #dial(): Promise<BulkChannel> {
    const { primary, epoch } = this
    const purpose = purposeOf(this.#config, epoch) + this.#init.incarnation
    try {
      const { signal } = this.#stopping
      const channel = await this.#config.cluster.channels.open(primary, purpose, { signal })
      this.#wasConnected = true
      if (this.gone.aborted) this.#gone = new AbortController()
      // The channel would wait out its grace time. A new one tells at once why the link has ended.
      channel.addEventListener('suspended', () => {
        channel.abort(new RamClosedError(`the connection to ${primary} has ended`))
      })
      return channel
    } catch (error) {
      if (this.#wasConnected && isRefusal(error)) this.#gone.abort(error)
      throw error
    }
  }
}

function isRefusal(error: unknown): boolean {
  const { code, cause } = errorOf(error) as NodeJS.ErrnoException
  return code === 'ERR_BULK_REFUSED' || REFUSALS.has((cause as NodeJS.ErrnoException)?.code)
}
