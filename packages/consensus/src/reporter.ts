import { messageOf } from '@mycelium/interface/errors'
import { TypedTarget } from '@mycelium/interface/events'

/** libp2p's emitter, on which `TypedTarget` is built, counts its listeners. */
interface Counting {
  listenerCount(type: string): number
}

/** An event target whose errors are not lost when nobody listens. */
export class Reporter<Events extends object> extends TypedTarget<Events> {
  readonly #warned = new Set<string>()

  /**
   * Emits an event that carries an error. Without a listener, the first one of each type becomes a
   * process warning instead. Only the first, because a peer may be able to cause any number.
   */
  protected emitOrWarn<Type extends keyof Events & string>(
    type: Type,
    detail: Events[Type] & Error,
  ): void {
    if ((this as unknown as Counting).listenerCount(type) > 0) return this.emit(type, detail)
    if (this.#warned.has(type)) return
    this.#warned.add(type)
    process.emitWarning(`nothing listens to the consensus event "${type}": ${messageOf(detail)}`, {
      code: 'MYCELIUM_UNHEARD_ERROR',
    })
  }
}
