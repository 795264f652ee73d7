/** Turns errors into the responses of the HTTP interface. */
import { advisedOf, messageOf } from '@mycelium/interface/errors'
import { EXIT_CODE_STATUSES, type Failure } from '../commands/remote-error.ts'
import { codeOf, ForbiddenError } from '../errors.ts'
import { firstOf } from '../remedy.ts'
import { exitCodeOf, explainWith } from '../host/failures.ts'
import type { Composition } from './composition.ts'

/** The maximum number of errors reported for one failure. A chain of causes can be cyclic. */
const CAUSES_MAX = 8

export interface FailureResponse {
  readonly status: number
  readonly error: Failure
}

/** Returns the response for a caller from the network. The causes would describe the machine. */
export function remoteFailure(thrown: unknown, composition: Composition): FailureResponse {
  const { status, error } = failure(thrown, composition)
  return { status, error: { code: error.code, ...advisedOf(error) } }
}

export function failure(thrown: unknown, composition: Composition): FailureResponse {
  const error = firstOf(thrown)
  const advised = explainWith(error, composition)
  const causes = messagesOf(error).slice(1)
  const exitCode = exitCodeOf(error, composition)
  const [, status = 500] = EXIT_CODE_STATUSES.find(([known]) => known === exitCode) ?? []
  const said: Failure = { code: codeOf(error), ...advised, ...(causes.length > 0 && { causes }) }
  return { status: error instanceof ForbiddenError ? 403 : status, error: said }
}

/** Returns the messages of an error and its causes. */
function messagesOf(error: unknown): string[] {
  const messages: string[] = []
  for (let one = error; one !== undefined && messages.length < CAUSES_MAX;) {
    messages.push(messageOf(one))
    one = one instanceof Error ? one.cause : undefined
  }
  return messages
}
