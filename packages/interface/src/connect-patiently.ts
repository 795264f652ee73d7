import { CONNECTION_ATTEMPT_MS } from './constants.ts'

/** How long each address gets in the second round. TCP sends at least four SYNs in that time. */
const SECOND_ATTEMPT_MS = 8_000

/**
 * Runs a function that connects to a name with the given socket options. Node gives up on an
 * address for good when it turns to the next. If that has happened and no address has worked, the
 * function therefore runs once more with more time. Nothing has been sent until then.
 *
 * @param attempt - rejects with the socket's error, or with an error whose `cause` that is
 */
export async function connectPatiently<Result>(
  attempt: (options: { readonly autoSelectFamilyAttemptTimeout: number }) => Promise<Result>,
): Promise<Result> {
  try {
    return await attempt({ autoSelectFamilyAttemptTimeout: CONNECTION_ATTEMPT_MS })
  } catch (error) {
    if (!hasTimedOutAddress(error)) throw error
    return await attempt({ autoSelectFamilyAttemptTimeout: SECOND_ATTEMPT_MS })
  }
}

function hasTimedOutAddress(error: unknown): boolean {
  if (!(error instanceof AggregateError))
    return error instanceof Error && hasTimedOutAddress(error.cause)
  return error.errors.some(({ code }: NodeJS.ErrnoException) => code === 'ETIMEDOUT')
}
