import { ReconcileLoop } from '@mycelium/component'
import { advisedOf, messageOf } from '@mycelium/interface/errors'
import { unlessAborted, withTimeout } from '@mycelium/interface/system'
import type { BridgeExport } from '../exports.ts'
import type { Context } from './context.ts'
import type { BridgeRecord } from './store.ts'
import { openTarget } from './targets/open.ts'
import type { Target } from './targets/target.ts'

/** The time between two health checks of a healthy target, and of one that fails. */
const CHECK_INTERVAL_MS = 10_000
const RECHECK_INTERVAL_MS = 2_000
const CHECK_MS_MAX = 5_000

export interface ExportHealth {
  readonly name: string
  readonly isHealthy?: boolean
  readonly problem?: string
  readonly remedy?: string | undefined
}

interface OpenExport {
  readonly revision: string
  readonly target: Target
  readonly withdrawn: AbortController
  health: ExportHealth
}

/** The exports of a bridge on the node that runs it, each with its target and its health check. */
export class Exports implements AsyncDisposable {
  readonly #context: Context
  readonly #publish: (exports: readonly BridgeExport[]) => void
  readonly #open = new Map<string, OpenExport>()
  readonly #checking = new Set<Promise<void>>()
  #bridge: BridgeRecord | undefined

  constructor(context: Context, publish: (exports: readonly BridgeExport[]) => void) {
    this.#context = context
    this.#publish = publish
  }

  get health(): ExportHealth[] {
    return [...this.#open.values()].map(({ health }) => health)
  }

  update(bridge: BridgeRecord): void {
    if (bridge === this.#bridge) return
    this.#bridge = bridge
    const wanted = new Map(bridge.exports.map(({ name, target }) => [name, target]))
    for (const [name, { revision, withdrawn }] of this.#open) {
      if (JSON.stringify(wanted.get(name)) === revision) continue
      withdrawn.abort()
      this.#open.delete(name)
    }
    for (const [name, record] of wanted) {
      if (this.#open.has(name)) continue
      const [revision, target] = [
        JSON.stringify(record),
        openTarget(this.#context, bridge, name, record),
      ]
      const open = { revision, target, withdrawn: new AbortController(), health: { name } }
      this.#open.set(name, open)
      const checking = this.#watch(open).finally(() => this.#checking.delete(checking))
      this.#checking.add(checking)
    }
    this.#tell()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { withdrawn } of this.#open.values()) withdrawn.abort()
    await Promise.all(this.#checking)
  }

  #tell(): void {
    const { exports = [], kind } = this.#bridge ?? {}
    this.#publish(
      exports.flatMap(({ name, mbit, streams, target: { type } }): BridgeExport[] => {
        const open = this.#open.get(name)
        if (!open) return []
        const { target, revision, health } = open
        const isOpen = kind === 'full' || (kind === 'proxy' && type !== 'commands')
        const entry: BridgeExport = {
          ...{ name, revision, type: target.type, isHealthy: health.isHealthy ?? false },
          ...(target.port !== undefined && { port: target.port }),
          ...(mbit !== undefined && { bitsPerSecond: mbit * 1e6 }),
          ...(streams !== undefined && { streamsMax: streams }),
          ...(isOpen && { connect: (stream) => target.connect(stream) }),
        }
        return [entry]
      }),
    )
  }

  /** Checks a target until it is withdrawn, and then closes it. Never rejects. */
  async #watch(open: OpenExport): Promise<void> {
    const { clock, logger } = this.#context
    const { target, withdrawn, health } = open
    const [{ name }, { signal }] = [health, withdrawn]
    const intervalMs = () => (open.health.isHealthy ? CHECK_INTERVAL_MS : RECHECK_INTERVAL_MS)
    const check = (limit: AbortSignal) => unlessAborted(target.check(limit), limit)
    await new ReconcileLoop(this.#context, { name: 'export', intervalMs, signal }).run(async () => {
      const before = open.health.isHealthy
      open.health = await withTimeout({ clock, ms: CHECK_MS_MAX, signal }, check).then(
        () => ({ name, isHealthy: true }),
        (error: unknown) => {
          const { message: problem, remedy } = advisedOf(error)
          return { name, isHealthy: false, problem, remedy }
        },
      )
      if (!signal.aborted && open.health.isHealthy !== before) this.#tell()
    })
    try {
      await target[Symbol.asyncDispose]?.()
    } catch (error) {
      logger.log('warn', 'an export failed to close', { name, error: messageOf(error) })
    }
  }
}
