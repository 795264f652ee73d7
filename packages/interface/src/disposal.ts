/**
 * The parts of explicit resource management (ECMAScript 2026) that the oldest supported Node lacks.
 *
 * @packageDocumentation
 */

/**
 * Disposes of resources in reverse order, like the global of the same name in newer Node versions.
 */
export class AsyncDisposableStack implements AsyncDisposable {
  #disposals: (() => unknown)[] = []
  #isDisposed = false

  get disposed(): boolean {
    return this.#isDisposed
  }

  get [Symbol.toStringTag](): string {
    return 'AsyncDisposableStack'
  }

  /**
   * Adds a resource to the stack. `null` and `undefined` are ignored.
   *
   * @throws {TypeError} if it is not disposable
   * @throws {ReferenceError} if the stack was disposed of or moved, as do `adopt`, `defer` and
   * `move`
   */
  use<T extends AsyncDisposable | Disposable | null | undefined>(value: T): T {
    this.#checkUsable()
    if (value !== null && value !== undefined) this.#disposals.push(disposalOf(value))
    return value
  }

  /** Adds a value that is disposed of by calling `onDispose` with it. */
  adopt<T>(value: T, onDispose: (value: T) => PromiseLike<void> | void): T {
    this.#checkUsable()
    checkCallable(onDispose)
    this.#disposals.push(() => onDispose(value))
    return value
  }

  /** Adds a callback to run on disposal. */
  defer(onDispose: () => PromiseLike<void> | void): void {
    this.#checkUsable()
    checkCallable(onDispose)
    this.#disposals.push(() => onDispose())
  }

  /** Moves all resources to a new stack, and marks this one as disposed of. */
  move(): AsyncDisposableStack {
    this.#checkUsable()
    const moved = new AsyncDisposableStack()
    moved.#disposals = this.#take()
    return moved
  }

  /**
   * Disposes of all resources in sequence, even if some fail. Rejects with the error, or with a
   * `SuppressedError` if there are several. Later calls do nothing.
   */
  async disposeAsync(): Promise<void> {
    let thrown: { readonly error: unknown } | undefined
    for (const dispose of this.#take().reverse()) {
      try {
        await dispose()
      } catch (error) {
        thrown = { error: thrown === undefined ? error : suppress(thrown.error, error) }
      }
    }
    if (thrown !== undefined) throw thrown.error
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.disposeAsync()
  }

  #take(): (() => unknown)[] {
    this.#isDisposed = true
    return this.#disposals.splice(0)
  }

  #checkUsable(): void {
    if (this.#isDisposed) throw new ReferenceError('the stack was disposed of, or moved')
  }
}

function checkCallable(onDispose: unknown): void {
  if (typeof onDispose === 'function') return
  throw new TypeError(`onDispose must be a function, got ${typeof onDispose}`)
}

/** Returns a value's dispose function. The method is looked up now, not at disposal. */
function disposalOf(value: AsyncDisposable | Disposable): () => unknown {
  const disposeAsync = (value as Partial<AsyncDisposable>)[Symbol.asyncDispose]
  const dispose = disposeAsync ?? (value as Partial<Disposable>)[Symbol.dispose]
  if (typeof dispose !== 'function') {
    throw new TypeError('value must have a method [Symbol.asyncDispose] or [Symbol.dispose]')
  }
  // The result of a synchronous method is not awaited.
  return disposeAsync ? () => dispose.call(value) : () => void dispose.call(value)
}

/** Creates the error that `using` throws when one error follows another. */
function suppress(suppressed: unknown, error: unknown): Error {
  const { SuppressedError } = globalThis as {
    readonly SuppressedError?: new (error: unknown, suppressed: unknown, message: string) => Error
  }
  const message = 'An error was suppressed during disposal'
  if (SuppressedError !== undefined) return new SuppressedError(error, suppressed, message)
  return Object.assign(new Error(message), { name: 'SuppressedError', error, suppressed })
}
