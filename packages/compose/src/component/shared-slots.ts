import { type Actor, type ActorOptions, NotReadyError } from '@mycelium/component'
import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import { type Charge, type Payer, type ShareLimits, shortageOf } from '../core/fair-share.ts'

/** Returns who pays for a command. The local socket and the network's admins are the owner. */
export function payerOfCommand(actor: Actor | undefined): Payer {
  if (actor === undefined || actor.useNetworkAdmin !== undefined) return undefined
  return actor.namespace ?? DEFAULT_NAMESPACE
}

/** Limits how many commands do one kind of work on this node at a time. */
export class SharedSlots {
  readonly #limits: ShareLimits
  readonly #work: string
  readonly #taken = new Set<Charge>()

  /** @param work - what the slots are for, such as `reads as many Compose files` */
  constructor(limits: ShareLimits, work: string) {
    this.#limits = limits
    this.#work = work
  }

  /**
   * Charges a slot to the caller until the result is disposed of.
   * @throws {NotReadyError} the caller's namespace or the node has no slot left
   */
  take({ actor }: ActorOptions): Disposable {
    const charge = { payer: payerOfCommand(actor) }
    const shortage = shortageOf(this.#limits, [...this.#taken], charge.payer)
    if (shortage !== undefined) {
      const limit = shortage === 'total' ? 'it can' : `the namespace ${charge.payer} may ask for`
      throw new NotReadyError(`this node already ${this.#work} as ${limit}`, { fix: 'try again' })
    }
    this.#taken.add(charge)
    return { [Symbol.dispose]: () => void this.#taken.delete(charge) }
  }
}
