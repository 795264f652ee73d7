/** Keeps the components on this node in line with the network's records. */
import { rmdir } from 'node:fs/promises'
import { isReachable, ReconcileLoop } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import type { Context } from './context.ts'
import { OwnComponent } from './own-component.ts'
import { type Addition, additionsIn } from './store.ts'

/** The time between passes. An idle pass reads only this node's memory. */
const INTERVAL_MS = 1_000

export class Reconciler implements AsyncDisposable {
  readonly loop: ReconcileLoop
  readonly #context: Context
  readonly #components = new Map<string, OwnComponent>()

  constructor(context: Context) {
    this.#context = context
    this.loop = new ReconcileLoop(context, {
      name: 'network components',
      signal: context.stopped,
      intervalMs: INTERVAL_MS,
      failureLevel: 'debug',
    })
  }

  get components(): readonly OwnComponent[] {
    return [...this.#components.values()]
  }

  /** Returns a component. One that the network lacks is dropped in a pass that finds it idle. */
  componentOf(name: string): OwnComponent {
    const own = this.#components.getOrInsertComputed(
      name,
      () => new OwnComponent(this.#context, name),
    )
    return own
  }

  async reconcile(): Promise<void> {
    const { store, stopped: signal } = this.#context
    const names = new Set(store.additions.map(({ name }) => name))
    for (const name of new Set([...names, ...this.#components.keys()])) {
      const own = this.componentOf(name)
      own.reconcile(() => this.loop.wake())
      if (!names.has(name) && own.isIdle) this.#components.delete(name)
    }
    for (const name of names) {
      const { candidate } = store.cached(name)
      if (candidate && this.#isAbandoned(candidate)) await store.withdraw(candidate, { signal })
    }
    await this.#removeUnused()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.components.map((own) => own[Symbol.asyncDispose]()))
    // Without its directory, this component does not start with the next daemon.
    const { archives } = this.#context
    if (archives.ids.length === 0) await rmdir(archives.folderOf('')).catch(() => {})
  }

  /** Returns true if the `component add` of a candidate has ended without a result. */
  #isAbandoned({ name, token, by }: Addition): boolean {
    const { adding, trial } = this.componentOf(name)
    if (by === this.#context.membership.node) return !adding
    // A daemon without the try may just have started, and reach no node yet.
    return trial?.addition.token === token && !isReachable(this.#context, by as NodeId)
  }

  async #removeUnused(): Promise<void> {
    const { store, archives, stopped: signal } = this.#context
    const unused = (): readonly string[] => {
      const used = [
        ...store.additions.map(({ id }) => id),
        ...this.components.flatMap(({ ids }) => ids),
      ]
      return archives.ids.filter((id) => !used.includes(id))
    }
    if (unused().length === 0) return
    // The cache is empty until the node has read the records.
    const stored = (await store.list({ signal })).flatMap(additionsIn).map(({ id }) => id)
    for (const id of unused())
      if (!stored.includes(id) && unused().includes(id)) await archives.remove(id)
  }
}
