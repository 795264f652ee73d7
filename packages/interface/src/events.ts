/**
 * A base class that implements {@link TypedEvents}. It is separate from the platform-independent
 * contracts because it needs `EventTarget`.
 *
 * @packageDocumentation
 */
import { TypedEventEmitter } from 'main-event'
import type { TypedEvents } from './base.ts'

/**
 * libp2p's emitter, typed so that callers cannot dispatch. Node's plain `EventTarget` does not
 * work: after a garbage collection, `signal` removes only the last listener.
 */
const Listened: new <Events extends object>() => TypedEvents<Events> = TypedEventEmitter as never

/** The base of every class that emits events. `Events` maps event types to their `detail`. */
export class TypedTarget<Events extends object> extends Listened<Events> {
  /** Calls the listeners synchronously. Only the subclass can emit. */
  protected emit<Type extends keyof Events & string>(type: Type, detail: Events[Type]): void {
    EventTarget.prototype.dispatchEvent.call(this, new CustomEvent(type, { detail }))
  }
}
