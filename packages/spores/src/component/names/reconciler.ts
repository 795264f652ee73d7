import { hostname } from 'node:os'
import { isFullNode, type NodeContext, ReconcileLoop } from '@mycelium/component'
import { FORMER, type NodeLabels, type NodeNames } from '@mycelium/component/core'
import type { PeerRequestDeps } from '@mycelium/component/peers'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { Mirror } from '@mycelium/interface/mirror'
import { nameFromHostName } from '../../core/discovery/node-name-choice.ts'
import type { CachedNames } from './cached-names.ts'
import { NAME_CLAIMS, requestName } from './peer-rpc.ts'
import type { NameStore, NameStoreDeps } from './store.ts'

/** The delay after a failed pass. It doubles with each further failure, up to the maximum. */
const RETRY_MS_MIN = 250
const RETRY_MS_MAX = 30_000

export interface NameReconcilerDeps
  extends PeerRequestDeps, Pick<NodeContext, 'logger'>, Pick<NameStoreDeps, 'isRevoked'> {
  readonly store: NameStore
  readonly cache: CachedNames
  readonly isReachable: (node: NodeId) => boolean
  /** The setting `nodeName`. */
  readonly configuredName: string
}

/**
 * Follows the names, keeps the copy on disk, and gets this node a name while it has none. An
 * authority also frees the names of nodes that are revoked or have left. When nothing is left to
 * do, no timer runs.
 */
export class NameReconciler implements AsyncDisposable {
  readonly #deps: NameReconcilerDeps
  readonly #stopped = new AbortController()
  readonly #loop: ReconcileLoop
  readonly #waiting = new Set<() => void>()
  /** The nodes that have left and may still have a name. Only their certificates are revoked. */
  readonly #left = new Set<string>()
  #mirror: Mirror | undefined
  #formerMirror: Mirror | undefined
  #running: Promise<void> | undefined
  /** True once the shared state has been read. Until then, the names are those from the disk. */
  #isWhole = false
  #failures = 0
  #names: NodeNames | undefined
  #labels: NodeLabels | undefined

  constructor(deps: NameReconcilerDeps) {
    this.#deps = deps
    this.#loop = new ReconcileLoop(deps, {
      name: 'names',
      signal: this.#stopped.signal,
      intervalMs: () =>
        this.#failures === 0
          ? Infinity
          : Math.min(RETRY_MS_MIN * 2 ** (this.#failures - 1), RETRY_MS_MAX),
      failureLevel: 'debug',
    })
  }

  /** The names of all nodes that are not revoked. */
  get names(): NodeNames {
    const { store, cache, isRevoked } = this.#deps
    this.#names ??= new Map(
      [...(this.#isWhole ? store.followed : cache.names)].filter(([node]) => !isRevoked(node)),
    )
    return this.#names
  }

  /** The {@link names}, followed by what sentences call the nodes that have lost theirs. */
  get shownNames(): NodeNames {
    const { store } = this.#deps
    const shown = new Map(this.names)
    // A revoked node is among the followed ones until an authority has freed its name.
    for (const [node, name] of [...store.followed, ...store.followedFormer])
      if (this.#isWhole && !shown.has(node)) shown.set(node, FORMER + name)
    return shown
  }

  /** The labels of all nodes that are not revoked. */
  get labels(): NodeLabels {
    const { store, cache, isRevoked } = this.#deps
    this.#labels ??= new Map(
      [...(this.#isWhole ? store.followedLabels : cache.labels)].filter(
        ([node]) => !isRevoked(node),
      ),
    )
    return this.#labels
  }

  start(): void {
    const { store, membership } = this.#deps
    const transport = NAME_CLAIMS.transportOf(this.#deps)
    const { signal } = this.#stopped
    const changed = (): void => {
      this.#names = this.#labels = undefined
      this.#loop.wake()
      for (const check of this.#waiting) check()
    }
    this.#mirror = store.follow(changed)
    this.#formerMirror = store.followFormer()
    void this.#mirror.whole.then(() => {
      this.#isWhole = true
      changed()
    })
    // A fact may revoke a node, or make this one an authority.
    membership.addEventListener('fact', changed, { signal })
    membership.addEventListener(
      'member:revoked',
      ({ detail: { node, reason } }) => {
        const isAuthority = membership.status().network?.isAuthority === true
        if (isAuthority && node !== undefined && reason === 'left') this.#left.add(node)
        changed()
      },
      { signal },
    )
    transport.addEventListener('peer:up', () => this.#failures > 0 && this.#loop.wake(), { signal })
    this.#running = this.#loop.run(async () => {
      if (!this.#isWhole) return
      this.#failures++
      await this.#reconcile({ signal })
      this.#failures = 0
    })
  }

  /** Resolves when the condition holds for {@link names}, or after `withinMs`. */
  async until(holds: (names: NodeNames) => boolean, withinMs: number): Promise<void> {
    const { clock } = this.#deps
    if (holds(this.names) || this.#stopped.signal.aborted) return
    const { promise, resolve } = Promise.withResolvers<void>()
    const check = (): void => {
      if (holds(this.names) || this.#stopped.signal.aborted) resolve()
    }
    const cancel = clock.schedule(clock.now() + withinMs, resolve)
    this.#waiting.add(check)
    await promise
    this.#waiting.delete(check)
    cancel()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    for (const check of this.#waiting) check()
    await Promise.all([this.#mirror?.stop(), this.#formerMirror?.stop()])
    await this.#running
  }

  /** Runs all steps even if one fails: a full disk must not keep this node from being named. */
  async #reconcile(options: AbortOptions): Promise<void> {
    const steps = [this.#claim(options), this.#releaseRevoked(options), this.#save()]
    await Promise.allSettled(steps)
    await Promise.all(steps)
  }

  async #claim(options: AbortOptions): Promise<void> {
    const { store, cache, membership, configuredName, isRevoked } = this.#deps
    const { node, network } = membership.status()
    if (network === undefined || this.names.has(node) || isRevoked(node)) return
    // A node that is leaving must not take back the name that an authority has just freed.
    if (membership.state?.isCertificateRevoked(network.certificate.serial)) return
    // The state may have been restored from a backup that is older than this node's name.
    const wanted = cache.names.get(node) ?? (configuredName || nameFromHostName(hostname()))
    if (network.isAuthority) return void (await store.claim(node, wanted, options))
    const authorities = network.authorities.filter((one) => this.#deps.isReachable(one))
    await requestName(this.#deps, { authorities, wanted }, options)
  }

  async #releaseRevoked(options: AbortOptions): Promise<void> {
    const { store, isRevoked } = this.#deps
    if (!isFullNode(this.#deps)) return
    for (const node of store.followed.keys())
      if (isRevoked(node)) await store.release(node, options)
    for (const node of this.#left) {
      await store.release(node, options)
      this.#left.delete(node)
    }
  }

  /** Saves the names, unless that would lose the name that this node has to ask for again. */
  async #save(): Promise<void> {
    const { cache, membership } = this.#deps
    const { node } = membership
    if (this.names.has(node) || (this.names.size > 0 && !cache.names.has(node))) {
      await cache.save(this.names, this.labels)
    }
  }
}
