/** Finds out before a backup is due whether this node would refuse the target's directory. */
import { explainError, type Finding, isFullNode, ReconcileLoop } from '@mycelium/component'
import type { Advised } from '@mycelium/interface/errors'
import { openAccess } from './access.ts'
import type { Context } from './context.ts'
import { FINDINGS } from './findings.ts'
import { checkTarget } from './target-directory.ts'
import { RepositoryWorker } from './worker/client.ts'

/** The interval between looks at the cached target, which cost no request. */
const POLL_INTERVAL_MS = 5_000
/** How long a refusal stands. Each look for the repository starts a process. */
const RECHECK_MS = 300_000

export class DirectoryCheck {
  readonly #context: Context
  #last: { readonly revision: string; readonly until: number; readonly why?: Advised } | undefined

  constructor(context: Context) {
    this.#context = context
  }

  get findings(): Finding[] {
    const { revision, why } = this.#last ?? {}
    const isCurrent = revision === this.#context.store.cached.target?.revision
    return why !== undefined && isCurrent ? [FINDINGS['backup-directory']({ why })] : []
  }

  /** Runs until the component stops. Never rejects. */
  run(): Promise<void> {
    const { stopped: signal } = this.#context
    const init = { name: "backups' directory", signal, intervalMs: POLL_INTERVAL_MS }
    return new ReconcileLoop(this.#context, init).run(() => this.#check())
  }

  async #check(): Promise<void> {
    const context = this.#context
    const { store, membership, clock, stopped: signal } = context
    const { target } = store.cached
    if (!isFullNode(context) || target?.keys[membership.node] === undefined) {
      this.#last = undefined
      return
    }
    const { url, revision } = target
    if (this.#last?.revision === revision && clock.now() < this.#last.until) return
    const access = openAccess(context, target)
    const open = (): Promise<RepositoryWorker> => RepositoryWorker.open(context, access, signal)
    this.#last = await checkTarget(context, { url, open }, { signal }).then(
      () => ({ revision, until: Infinity }),
      (error: unknown) => ({ revision, until: clock.now() + RECHECK_MS, why: explainError(error) }),
    )
  }
}
