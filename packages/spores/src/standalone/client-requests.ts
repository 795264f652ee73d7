/** Answers the batches of one client, within its rights and its limits. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Clock } from '@mycelium/interface'
import { requestDenial } from '../core/server/client-rights.ts'
import { isSurelyRefused } from '../core/client/client-session.ts'
import { dataBytesOf, fitResponses } from '../core/protocol/fit-responses.ts'
import type { PrimaryAnswer, PrimaryRequest } from '../core/protocol/model.ts'
import { failed, NOT_LEADER } from '../core/protocol/outcomes.ts'
import type { AskedRequest } from '../core/server/primary-server.ts'
import { decodeRequests, encodeAnswers } from '../wire.ts'
import {
  CLIENT_MESSAGE_BYTES_MAX,
  CLIENT_POLLS_MAX,
  CLIENT_REQUEST_BYTES_MAX,
  CLIENT_SCANS_AT_ONCE_MAX,
  CLIENT_SESSIONS_A_MINUTE_MAX,
} from './client-limits.ts'

const BUSY = failed({ code: 'busy' })
const MINUTE_MS = 60_000

export interface ClientRequestsDeps {
  readonly clock: Clock
  /** Passes requests to the replica, in the name of this client. */
  serve(requests: readonly AskedRequest[], signal: AbortSignal): Promise<readonly PrimaryAnswer[]>
  /** Returns whether the client leaves too many responses unread. */
  isBehind(): boolean
  /** Returns whether this member follows a leader, without which a watch here would stall. */
  getsChanges(): boolean
  /** Counts the waiting polls of all clients. */
  readonly polls: { count: number }
}

/** Requests that are served in one turn, with their places in the batch. */
type Slice = (AskedRequest & { readonly at: number })[]

export class ClientRequests {
  readonly #deps: ClientRequestsDeps
  #openBytes = 0
  #sessions = { count: 0, until: -Infinity }

  constructor(deps: ClientRequestsDeps) {
    this.#deps = deps
  }

  /** Returns the encoded responses. A request that gets `busy` was not executed. */
  async answer(message: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    const requests = decodeRequests(message)
    if (this.#openBytes >= CLIENT_REQUEST_BYTES_MAX || this.#deps.isBehind()) {
      return encodeAnswers(requests.map(() => BUSY))
    }
    this.#openBytes += message.length
    try {
      const answers = await this.#answer(requests, signal)
      return encodeAnswers(fitResponses(answers, CLIENT_MESSAGE_BYTES_MAX))
    } finally {
      this.#openBytes -= message.length
    }
  }

  async #answer(requests: readonly AskedRequest[], signal: AbortSignal): Promise<PrimaryAnswer[]> {
    const answers = requests.map(({ request }) => this.#refusalOf(request))
    const allowed = requests.map((one, at) => ({ ...one, at })).filter(({ at }) => !answers[at])
    let bytes = 0
    for (const [index, slice] of slicesOf(allowed).entries()) {
      // What is read beyond the size of a message would be thrown away.
      if (bytes >= CLIENT_MESSAGE_BYTES_MAX) break
      if (index > 0) await nextTurn()
      const served = await this.#serve(slice, signal)
      for (const [place, { at }] of slice.entries()) answers[at] = served[place]
      for (const answer of served) bytes += dataBytesOf(answer)
    }
    for (const { request, at } of allowed) {
      // A client asks again and again during an election.
      if (request.type === 'open-session' && isSurelyRefused(answers[at] ?? BUSY)) {
        this.#sessions.count--
      }
    }
    return answers.map((answer) => answer ?? BUSY)
  }

  #refusalOf(request: PrimaryRequest): PrimaryAnswer | undefined {
    const reason = requestDenial(request)
    if (reason !== undefined) return failed({ code: 'denied', reason })
    if (request.type === 'poll' && !this.#deps.getsChanges()) return NOT_LEADER
    if (request.type !== 'open-session') return undefined
    const now = this.#deps.clock.now()
    if (now >= this.#sessions.until) this.#sessions = { count: 0, until: now + MINUTE_MS }
    if (this.#sessions.count >= CLIENT_SESSIONS_A_MINUTE_MAX) return BUSY
    this.#sessions.count++
    return undefined
  }

  /** Only a poll that is alone waits. Beyond the limit it does not, and its client polls again. */
  async #serve(slice: Slice, signal: AbortSignal): Promise<readonly PrimaryAnswer[]> {
    const { serve, polls } = this.#deps
    const request = slice.length === 1 ? slice[0]?.request : undefined
    if (request?.type !== 'poll') return await serve(slice, signal)
    const waitMs = polls.count++ < CLIENT_POLLS_MAX ? request.waitMs : 0
    try {
      return await serve([{ request: { ...request, waitMs } }], signal)
    } finally {
      polls.count--
    }
  }
}

/** Cuts requests into slices with few reads of ranges, each of which may take milliseconds. */
function slicesOf(requests: Slice): Slice[] {
  const slices: Slice[] = []
  let scans = 0
  for (const one of requests) {
    const { request } = one
    const isScan = request.type === 'poll' || (request.type === 'range' && request.limit > 1)
    if (slices.length === 0 || (isScan && scans === CLIENT_SCANS_AT_ONCE_MAX)) {
      slices.push([])
      scans = 0
    }
    slices.at(-1)?.push(one)
    if (isScan) scans++
  }
  return slices
}
