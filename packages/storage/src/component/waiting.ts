/** Stops waiting for `work` when `signal` aborts. The work itself goes on. */
export async function unlessAborted<Result>(
  work: Promise<Result>,
  signal: AbortSignal,
): Promise<Result> {
  const { promise, reject } = Promise.withResolvers<never>()
  const abort = (): void => reject(signal.reason)
  signal.addEventListener('abort', abort)
  return await Promise.race([work, promise]).finally(() =>
    signal.removeEventListener('abort', abort),
  )
}
