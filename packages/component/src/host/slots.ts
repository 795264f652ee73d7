import type { Component } from '../contract/component.ts'
import type { RunningComponent } from '../contract/running-component.ts'
import type { ServiceKey } from '../contract/service-key.ts'
import { NotReadyError } from '../errors.ts'
import { hasDeprecatedFlag } from '../keys/deprecated.ts'
import { ComponentSlot, type SlotDeps } from './component-slot.ts'
import { hookOf } from './keyed.ts'

/** The components of a daemon, in the order in which they start. */
export class Slots {
  all: readonly ComponentSlot[] = []
  isStopped = false
  readonly #deps: SlotDeps
  /** Resolves when the node listens. Commands wait for it. */
  readonly #begun = Promise.withResolvers<void>()

  constructor(deps: SlotDeps) {
    this.#deps = deps
  }

  /** All but those from the network. */
  get local(): readonly ComponentSlot[] {
    return this.all.filter(({ isFromNetwork }) => !isFromNetwork)
  }

  get on(): readonly ComponentSlot[] {
    return this.all.filter(({ phase }) => phase === 'on')
  }

  /** Adds a component without starting it. It can need only local ones. */
  add(component: Component, deps: Partial<SlotDeps> = {}): ComponentSlot {
    this.#checkNotStopped()
    const needs = this.local.filter((one) => component.needs?.includes(one.component.name))
    const slot = new ComponentSlot({ ...this.#deps, ...deps }, component, needs)
    this.all = [...this.all, slot]
    return slot
  }

  async remove(slot: ComponentSlot): Promise<void> {
    this.all = this.all.filter((one) => one !== slot)
    await slot.end()
  }

  /** Returns the component that the node starts for a hook. */
  ownerOf(key: ServiceKey): ComponentSlot | undefined {
    return this.all.find(
      ({ component }) =>
        component.startsFor?.some(({ name }) => name === key.name) ||
        hasDeprecatedFlag(component, key),
    )
  }

  /** Returns the hook of the first component that has it. It starts none. */
  hook<Hook extends object>(key: ServiceKey<Hook>): Hook | undefined {
    return hookOf(this.all.find(({ running }) => hookOf(running, key))?.running, key)
  }

  /** Starts a component if necessary, and keeps it running during `work`. */
  async use<Result>(
    slot: ComponentSlot,
    work: (running: RunningComponent) => Promise<Result>,
  ): Promise<Result> {
    await this.#begun.promise
    this.#checkNotStopped()
    slot.calls++
    try {
      return await work(await slot.start())
    } finally {
      slot.calls--
      slot.wantedAt = this.#deps.clock.now()
    }
  }

  /** Asks the components that have the member, and that run or are about to start. */
  async askRunning(
    member: keyof RunningComponent,
    ask: (running: RunningComponent) => Promise<readonly string[]> | undefined,
  ): Promise<readonly string[]> {
    // A component that has ended must not be taken for one with nothing to say.
    this.#checkNotStopped()
    const asked = this.all
      .filter(({ running }) => running?.[member] !== undefined)
      .map((slot) => this.use(slot, async (one) => (await ask(one)) ?? []))
    return (await Promise.all(asked)).flat()
  }

  /** Lets the waiting commands go on. */
  begin(): void {
    this.#begun.resolve()
  }

  /** Stops the components, the last one first. */
  async end(): Promise<void> {
    this.isStopped = true
    this.#begun.resolve()
    for (const slot of this.all.toReversed()) await slot.end()
  }

  #checkNotStopped(): void {
    if (this.isStopped) throw new NotReadyError('the node is stopping')
  }
}
