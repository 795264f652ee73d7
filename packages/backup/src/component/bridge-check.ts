/** Notices between backups that the bridge to the target, or its import, has been removed. */
import { type Finding, ReconcileLoop, UsageError } from '@mycelium/component'
import { tunnelTo } from './bridge-target.ts'
import type { Context } from './context.ts'
import { FINDINGS } from './findings.ts'

const INTERVAL_MS = 20_000

/** Runs on the node that makes the backups. The bridges report a connection that is down. */
export class BridgeCheck {
  readonly #context: Context
  #removedUrl: string | undefined

  constructor(context: Context) {
    this.#context = context
  }

  get findings(): Finding[] {
    const url = this.#url
    return url !== undefined && url === this.#removedUrl
      ? [FINDINGS['backup-cut-off']({ url })]
      : []
  }

  /** Runs until the component stops. Never rejects. */
  run(): Promise<void> {
    const { stopped: signal } = this.#context
    const init = { name: "backups' bridge", signal, intervalMs: INTERVAL_MS }
    return new ReconcileLoop(this.#context, { ...init, failureLevel: 'debug' }).run(async () => {
      const url = this.#url
      try {
        if (url !== undefined) await tunnelTo(this.#context, url, { signal })
        this.#removedUrl = undefined
      } catch (error) {
        if (!(error instanceof UsageError)) throw error
        this.#removedUrl = url
      }
    })
  }

  get #url(): string | undefined {
    const { store, membership } = this.#context
    const { target } = store.cached
    return target?.node === membership.node ? target.url : undefined
  }
}
