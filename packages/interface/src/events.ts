/**
 * For what has events as {@link TypedEvents} describes them. Apart from the contracts, which ask
 * nothing of where they run: this needs `EventTarget`.
 *
 * @packageDocumentation
 */
import { TypedEventEmitter } from 'main-event'
import type { TypedEvents } from './base.ts'

/**
 * The class of libp2p, with a type that offers callers no way to dispatch. The bare `EventTarget`
 * of Node would not do: after a garbage collection, `signal` removes only the last listener.
 */
const Listened: new <Events extends object>() => TypedEvents<Events> = TypedEventEmitter as never

/** The base of every class that has events. `Events` maps their types to their `detail`. */
export class TypedTarget<Events extends object> extends Listened<Events> {
  /** Calls the listeners at once. Only the owner emits. */
  protected emit<Type extends keyof Events & string>(type: Type, detail: Events[Type]): void {
    EventTarget.prototype.dispatchEvent.call(this, new CustomEvent(type, { detail }))
  }
}
