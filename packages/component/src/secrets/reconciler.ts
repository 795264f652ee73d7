import type { AbortOptions } from '@mycelium/interface'
import { Mirror } from '@mycelium/interface/mirror'
import type { KnownSecret } from '../core/known-secrets.ts'
import { isFullNode } from '../toolkit/full-node.ts'
import { ReconcileLoop } from '../toolkit/reconcile-loop.ts'
import type { SharedSecret } from '../records/secret.ts'
import type { Context } from './context.ts'
import { SecretStore } from './store.ts'

/** How often a change of this node's type or of its components is noticed without an event. */
const POLL_INTERVAL_MS = 5_000
const RETRY_MS = 2_000

interface Followed {
  readonly store: SecretStore
  readonly mirror: AsyncDisposable
  /** The records that have changed since the last pass, or whose update has failed. */
  readonly due: Set<string>
  /** What revoked nodes know, by the key of its record. */
  readonly known: Map<string, readonly KnownSecret[]>
}

/**
 * Follows the records with secrets on a full node. It seals each secret for new full nodes, and
 * turns revoked holders into former holders.
 */
export class Reconciler implements AsyncDisposable {
  readonly #context: Context
  readonly #stopped = new AbortController()
  readonly #ends = new AsyncDisposableStack()
  readonly #loop: ReconcileLoop
  readonly #followed = new Map<SharedSecret, Followed>()
  readonly #prefixes = new Map<string, { readonly mirror: Mirror; isUsed: boolean }>()
  /** Changes whenever the full, the revoked or the locked-out nodes may have changed. */
  #members = ''

  constructor(context: Context) {
    this.#context = context
    this.#loop = new ReconcileLoop(context, {
      name: 'secrets',
      intervalMs: POLL_INTERVAL_MS,
      retryMs: RETRY_MS,
      failureLevel: 'debug',
      signal: this.#stopped.signal,
    })
  }

  start(): void {
    const { signal } = this.#stopped
    this.#context.membership.addEventListener('fact', () => this.#loop.wake(), { signal })
    this.#ends.defer(async () => {
      for (const { mirror } of this.#prefixes.values()) await mirror.stop()
      await this.#followOnly([])
    })
    const running = this.#loop.run(() => this.#reconcile({ signal }))
    this.#ends.defer(() => running)
  }

  /** What revoked nodes know, by this node's copy of the records. It needs no majority. */
  get known(): KnownSecret[] {
    this.#noteMembers()
    return [...this.#followed.values()].flatMap(({ store, due, known }) => {
      for (const key of due) this.#examine(store, key, known)
      return [...known.values()].flat()
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    await this.#ends.disposeAsync()
  }

  async #reconcile(options: AbortOptions): Promise<void> {
    const context = this.#context
    const hasRecords = (prefix: string): boolean => this.#hasHadRecords(prefix)
    const secrets = isFullNode(context) ? await context.declaredSecrets(hasRecords) : []
    await this.#followOnly(secrets)
    for (const { mirror, isUsed } of this.#prefixes.values()) if (isUsed) await mirror.stop()
    this.#noteMembers()
    const failures: unknown[] = []
    for (const { store, due, known } of this.#followed.values()) {
      for (const key of [...due]) {
        due.delete(key)
        try {
          this.#examine(store, key, known)
          await this.#reseal(store, key, options)
        } catch (error) {
          due.add(key)
          failures.push(error)
        }
      }
    }
    if (failures.length > 0) throw failures[0]
  }

  /** Watches a prefix from the first question on, so that an unused feature loads no code. */
  #hasHadRecords(prefix: string): boolean {
    const known = this.#prefixes.get(prefix)
    if (known) return known.isUsed
    const changed = (): void => {
      watched.isUsed = true
      this.#loop.wake()
    }
    const watched = { mirror: new Mirror(this.#context, { prefix, changed }), isUsed: false }
    this.#prefixes.set(prefix, watched)
    return false
  }

  #noteMembers(): void {
    const { membership } = this.#context
    const { state, lastCertificates = [] } = membership
    const lockedOut = [...lastCertificates].flatMap(([node]) =>
      membership.isLockedOut?.(node) ? node : [],
    )
    const members = `${state?.factCount} ${state?.authorities.join()} ${lockedOut.join()}`
    if (members === this.#members) return
    this.#members = members
    for (const { store, due } of this.#followed.values())
      for (const key of store.cachedKeys) due.add(key)
  }

  #examine(store: SecretStore, key: string, known: Followed['known']): void {
    const found = store
      .cached(key)
      .flatMap((one) => store.secret.knownToRevoked(this.#context, one))
    if (found.length > 0) known.set(key, found)
    else known.delete(key)
  }

  /** Only a holder changes the copies, so that the last one is never dropped. */
  async #reseal(store: SecretStore, key: string, options: AbortOptions): Promise<void> {
    const [context, { secret }] = [this.#context, store]
    const isDue = (entry: object): boolean =>
      secret.isHeld(context, entry) &&
      secret.dueHoldersOf(context, entry).join() !== secret.holdersOf(entry).join()
    const resealed = (entry: object): object =>
      isDue(entry) ? secret.share(context, entry, secret.dueHoldersOf(context, entry)) : entry
    if (store.cached(key).some(isDue)) await store.change(key, resealed, options)
  }

  async #followOnly(secrets: readonly SharedSecret[]): Promise<void> {
    for (const [secret, { mirror }] of this.#followed) {
      if (secrets.includes(secret)) continue
      this.#followed.delete(secret)
      await mirror[Symbol.asyncDispose]()
    }
    for (const secret of secrets.filter((one) => !this.#followed.has(one))) {
      const [store, due] = [new SecretStore(this.#context, secret), new Set<string>()]
      const mirror = store.follow((key) => {
        due.add(key)
        this.#loop.wake()
      })
      this.#followed.set(secret, { store, mirror, due, known: new Map() })
    }
  }
}
