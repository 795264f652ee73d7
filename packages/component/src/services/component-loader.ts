/** The contract by which components from the network enter a running daemon. */
import type { AbortOptions } from '@mycelium/interface'

/** What a command line needs in order to offer a command without the component's code. */
export interface CommandOutline {
  readonly summary: string
  /** The JSON Schema of its input. */
  readonly input: object
  readonly silenceMs?: number | undefined
}

/** What nodes need to know of a component before they have its code. */
export interface ComponentOutline {
  /** True if it declares `starts: 'always'`. */
  readonly startsAlways: boolean
  readonly records?: string | undefined
  readonly commands: Readonly<Record<string, CommandOutline>>
}

/** A component that runs until it is disposed of, which takes a bounded time and never fails. */
export interface LoadedComponent extends AsyncDisposable {
  readonly outline: ComponentOutline
  /** True during its commands, and while its own `isBusy` returns true. */
  readonly isBusy: boolean
  /** The message of a check that fails. Its checks do not affect the node's readiness. */
  readonly failedCheck: string | undefined
  /** The remedy that this message shows. */
  readonly remedy?: string | undefined
  /** The message of its first uncaught error, after which it should be stopped. */
  readonly uncaught: string | undefined
}

/** Imports components into the daemon. It verifies nothing: that is the caller's duty. */
export interface ComponentLoader {
  /** Imports a module that exports the component `name`, and starts it. Rejects if either fails. */
  load(
    module: { readonly name: string; readonly file: string },
    options: AbortOptions,
  ): Promise<LoadedComponent>
}

/** What the node itself needs from the component that keeps the network's components. */
export interface Supplier {
  /** Resolves to `undefined` if the network has no such component. */
  outlineOf(name: string, options: AbortOptions): Promise<ComponentOutline | undefined>
  /** Loads a component that has an outline, for a command. Rejects with the reason if it cannot. */
  supply(name: string, options: AbortOptions): Promise<void>
}
