/**
 * Keeps the import of `AsyncDisposableStack` working for programs that were written before Node had
 * the global of that name. New code uses the global.
 *
 * @packageDocumentation
 */

/** Disposes of resources in reverse order. It is the global class. */
export const AsyncDisposableStack: AsyncDisposableStackConstructor = globalThis.AsyncDisposableStack
export type AsyncDisposableStack = globalThis.AsyncDisposableStack
