/** Sends requests to the node, and keeps the key of this browser. */
import type { NodeNames } from '@mycelium/component/core'
import { displayed } from '../core/text.ts'

/** The key is not in a cookie, which would also go to the other ports of this host. */
const STORED_KEY = 'mycelium.key'

/** The node gave no complete response, so the outcome of the request is unknown. */
export class NoContactError extends Error {
  override readonly message = 'No machine answers at this address.'
}

let names: NodeNames = new Map()

/** Sets the names that replace node ids in the sentences of later responses. */
export function learnNames(byId: Readonly<Record<string, string>>): void {
  names = new Map(Object.entries(byId))
}

export const nameOf = (node: string): string => names.get(node) ?? `…${node.slice(-6)}`

/** Parses a response. Every string passes through here, so none has a control character. */
export function parse<Value>(json: string): Value {
  const revive = (_: string, value: unknown): unknown =>
    typeof value === 'string' ? displayed(value, names) : value
  return JSON.parse(json, revive) as Value
}

export const isLoggedIn = (): boolean => localStorage.getItem(STORED_KEY) !== null

export function forgetKey(): void {
  localStorage.removeItem(STORED_KEY)
  location.reload()
}

/** Rejects with the node's refusal, or with a {@link NoContactError}. */
export async function post(path: string, body: object, signal?: AbortSignal): Promise<Response> {
  const headers = { authorization: `Bearer ${localStorage.getItem(STORED_KEY) ?? ''}` }
  const init = { method: 'POST', headers, body: JSON.stringify(body), signal: signal ?? null }
  const response = await fetch(path, init).catch(() => {
    throw new NoContactError()
  })
  if (response.ok) return response
  // A proxy answers in its own way for a node that is gone.
  if (response.headers.get('content-type') !== 'application/json') throw new NoContactError()
  if (response.status === 401 && !path.startsWith('/login/')) forgetKey()
  throw new Error(parse<{ error: Error }>(await response.text()).error.message)
}

export async function askLogin<Result>(way: string, body: object = {}): Promise<Result> {
  const response = await post(`/login/${way}`, body, AbortSignal.timeout(30_000))
  return parse<Result>(await response.text())
}

export async function logIn(way: 'code' | 'password' | 'passkey', body: object): Promise<void> {
  localStorage.setItem(STORED_KEY, (await askLogin<{ secret: string }>(way, body)).secret)
  location.reload()
}
