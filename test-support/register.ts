/** A register of text, as which the tests of deployments use each library. */

export interface RegisterCall {
  readonly kind: 'put' | 'get' | 'cas'
  readonly value?: string
  readonly expected?: string
}

/** The value or null for `get`, true for `put`, and whether `cas` wrote. */
export type RegisterOutput = string | boolean | null

/** Returns the result of a call, and what the register holds afterwards. It is empty at first. */
export function applyToRegister(
  held: string,
  { kind, value = '', expected }: RegisterCall,
): { readonly next: string; readonly output: RegisterOutput } {
  if (kind === 'get') return { next: held, output: held || null }
  if (kind === 'cas' && held !== expected) return { next: held, output: false }
  return { next: value, output: true }
}

/** Blocks the event loop, as a program's synchronous work does. */
export function blockEventLoop(ms: number): Promise<void> {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
  return Promise.resolve()
}

/** Resolves to the code with which `opening` rejects, or to `undefined` if it resolves. */
export async function refusalOf(opening: Promise<unknown>): Promise<string | undefined> {
  return await opening.then(
    () => undefined,
    (error: NodeJS.ErrnoException) => error.code ?? Promise.reject(error),
  )
}
