/** What an error comes to for whoever asked: an exit code, and a message. */
import {
  codeOf,
  EXIT_CONFLICT,
  EXIT_FAILED,
  EXIT_NOT_READY,
  RemoteError,
  withRemedy,
} from '@mycelium/component'
import type { JoinError } from '@mycelium/identity'
import { BUILT_IN } from './composition.ts'
import { withoutTokens } from './redact.ts'
import type { Composition } from './composition.ts'

/** Of an error that is not about ending the program. */
export function exitCodeOf(error: unknown, { words }: Composition = BUILT_IN): number {
  if (error instanceof RemoteError && error.exitCode !== undefined) return error.exitCode
  // Somebody else listens where the node should.
  if (error instanceof Error && 'isInUse' in error && error.isInUse === true) return EXIT_CONFLICT
  if (isUnreached(error)) return EXIT_NOT_READY
  const known = words.flatMap(({ exitCodes = {} }) => Object.entries(exitCodes))
  return known.find(([code]) => code === codeOf(error))?.[1] ?? EXIT_FAILED
}

/** With what to do, where a component knows it. */
export function messageWithRemedy(error: unknown, { words }: Composition = BUILT_IN): string {
  return withRemedy(error, (one) => words.map(({ remedyOf }) => remedyOf?.(one)).find(Boolean))
}

/** The same without tokens, in one line. */
export function oneLine(error: unknown, composition: Composition = BUILT_IN): string {
  return withoutTokens(messageWithRemedy(error, composition))
    .replace(/^error: /, '')
    .replaceAll(/\s*\n\s*/g, ' ')
    .trim()
}

/** The nodes that a token names did not answer, or clocks are in the way: nobody said no. */
function isUnreached(error: unknown): boolean {
  if (codeOf(error) !== 'ERR_IDENTITY_JOIN') return false
  const { reason } = error as JoinError
  return reason === undefined || reason === 'certificate-not-yet-valid'
}
