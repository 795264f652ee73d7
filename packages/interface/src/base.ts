/**
 * Monotonic time in milliseconds from an arbitrary origin. It follows CLOCK_BOOTTIME, which
 * includes time in suspend, unlike CLOCK_MONOTONIC.
 */
export type MonotonicMs = number
/** Wall clock time in milliseconds since 1970. Use it only for certificates, tokens and display. */
export type UnixMs = number
/**
 * The number of a lease grant. For each name it strictly increases, across release, expiry, restart
 * and restore.
 */
export type FencingEpoch = bigint
/** A revision of a key-value state, starting at 1. Each committed change creates one. */
export type Revision = bigint
/** A libp2p PeerId as a string (base58btc of the identity multihash of the Ed25519 key). */
export type NodeId = string & { readonly __nodeId: true }
/**
 * The bytes of one message. Several parts are sent as one without copying; a `Uint8ArrayList`
 * works.
 */
export type Bytes = Uint8Array | Iterable<Uint8Array>

/** A source of time and timers. It is injected, so that simulations can control time. */
export interface Clock {
  now(): MonotonicMs
  unixMs(): UnixMs
  /**
   * Calls `callback` once, asynchronously and not before `at`. Returns an idempotent cancel
   * function.
   */
  schedule(at: MonotonicMs, callback: () => void): () => void
}
/** A source of randomness. It is injected, so that simulations are reproducible. */
export interface Random {
  /** Returns random bytes: from the system's CSPRNG in production, from the seed in simulations. */
  bytes(length: number): Uint8Array
  /**
   * Returns a uniform integer in [0, bound).
   * @throws {RangeError} if `bound` is not in 1..2^32
   */
  below(bound: number): number
  /** Returns an independent stream. The same parent and name give the same stream. */
  fork(name: string): Random
}
/**
 * Makes `clock` and `random` optional in a factory's dependencies. They default to the system's.
 */
export type Defaulted<Deps> = Omit<Deps, 'clock' | 'random'> &
  Partial<Pick<Deps, keyof Deps & ('clock' | 'random')>>
/** A structured logger. */
export interface Logger {
  log(level: 'trace' | 'debug' | 'info' | 'warn' | 'error', event: string, fields?: object): void
}
export interface AbortOptions {
  readonly signal?: AbortSignal
}
/** Something that holds resources. `close` is idempotent, and does what disposing does. */
export interface Closable extends AsyncDisposable {
  close(): Promise<void>
}
/** A service with an explicit start and stop. */
export interface Startable extends AsyncDisposable {
  start(options?: AbortOptions): Promise<void>
  /**
   * Stops the service and settles when all resources are released. It is idempotent and may be
   * called at any time, even during `start`.
   */
  stop(): Promise<void>
}
/** A structural subset of a typed event target. libp2p's `TypedEventTarget` satisfies it. */
export interface EventSource<Events extends object> {
  addEventListener<T extends keyof Events & string>(
    type: T,
    listener: (event: { readonly detail: Events[T] }) => void,
    options?: { readonly once?: boolean; readonly signal?: AbortSignal },
  ): void
}
/**
 * The event interface of library objects, compatible with libp2p's. Contracts that third parties
 * implement require only {@link EventSource}.
 */
export interface TypedEvents<Events extends object> extends EventSource<Events> {
  removeEventListener<T extends keyof Events & string>(
    type: T,
    listener: (event: { readonly detail: Events[T] }) => void,
  ): void
}
/** One case of a compliance suite, for any test runner: `it(c.name, () => c.run(setup))`. */
export interface ComplianceCase<Setup> {
  readonly name: string
  run(setup: () => Promise<Setup>): Promise<void>
}
