/**
 * Passes node names from the daemon to the command line. They travel in a header of the responses
 * that a command receives anyway, so printing names takes no request and changes no result.
 */
import { channel } from 'node:diagnostics_channel'
import type { IncomingMessage, RequestOptions } from 'node:http'
import { FORMER } from '../core/node-names.ts'

/**
 * A request with this header asks for names. The response lists them as `ID=NAME,ID=NAME`, and a
 * former member as `ID~NAME`, which earlier releases skip.
 */
export const NAMES_HEADER = 'mycelium-node-names'
/** The maximum number of names in one response. Further nodes are shown by id. */
export const NAMES_IN_HEADER_MAX = 4_096
/** An entry has at most 117 bytes, which leaves room for the other headers. */
const HEADER_BYTES_MAX = NAMES_IN_HEADER_MAX * 128

const CHANNEL = 'mycelium:node-names'

/** The names that one response carried. */
export interface LearnedNames {
  /** The admin socket that sent them. */
  readonly socket: string
  readonly names: readonly (readonly [node: string, name: string])[]
}

/** Returns the options of a request, which ask for names if anyone listens for them. */
export function askingForNames(headers: Readonly<Record<string, string>> = {}): RequestOptions {
  if (!channel(CHANNEL).hasSubscribers) return { headers }
  return { headers: { ...headers, [NAMES_HEADER]: 'yes' }, maxHeaderSize: HEADER_BYTES_MAX }
}

/** Passes the names in a response to the listeners. */
export function publishNames(socket: string, { headers }: IncomingMessage): void {
  const entries = String(headers[NAMES_HEADER] ?? '').matchAll(/(\w+)([=~])([a-z0-9-]+)/g)
  const names = [...entries].map(
    ([, node = '', sign, name = '']) => [node, sign === '~' ? FORMER + name : name] as const,
  )
  if (names.length > 0) channel(CHANNEL).publish({ socket, names } satisfies LearnedNames)
}

/** Calls `listener` for each response with names, until the result is disposed of. */
export function onLearnedNames(listener: (learned: LearnedNames) => void): Disposable {
  const responses = channel(CHANNEL)
  // SAFETY: only `publishNames` publishes on this channel.
  const subscriber = listener as (message: unknown) => void
  responses.subscribe(subscriber)
  return { [Symbol.dispose]: () => void responses.unsubscribe(subscriber) }
}
