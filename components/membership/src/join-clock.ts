import type { Fabric } from '@mycelium/fabric'
import { decodeToken, JoinError, TokenExpiredError } from '@mycelium/identity'
import type { AbortOptions } from '@mycelium/interface'
import { clockWarning, sentenceOf } from '@mycelium/management/health'

/**
 * Returns the error of a failed join. If clock skew may be the cause, it returns an error of the
 * same class that says so.
 */
export async function withClockSkew(
  error: unknown,
  { fabric, token, ...options }: { readonly fabric: Fabric; readonly token: string } & AbortOptions,
): Promise<unknown> {
  const mayBeOfTime =
    error instanceof TokenExpiredError ||
    (error instanceof JoinError && (error.reason?.startsWith('certificate-') ?? true))
  if (!mayBeOfTime) return error
  const { issuers, expiresAt } = decodeToken(token)
  const answers = await Promise.all(
    issuers.map(({ node: peer, addresses }) => fabric.compareClock({ peer, addresses }, options)),
  )
  const clocks = answers.filter((clock) => clock !== undefined)
  const warning = clockWarning(clocks, Date.now())
  if (warning === undefined) return error
  const why = sentenceOf(warning)
  if (error instanceof JoinError) return new JoinError(why, error.reason, { cause: error })
  const isGood = clocks.some(({ aheadMs }) => Date.now() + aheadMs < expiresAt * 1_000)
  const what = isGood ? 'the token only seems to have expired' : error.message
  return new TokenExpiredError(`${what}; ${why}`, { cause: error })
}
