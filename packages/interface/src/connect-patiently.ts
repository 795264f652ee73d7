/**
 * Node gives up on an address of a name for good when it turns to the next one. These functions do
 * not, and the lint rule `connect-patiently` requires one of them.
 */
import { addAbortListener } from 'node:events'
import { connect, type NetConnectOpts, type Socket } from 'node:net'
import { CONNECTION_ATTEMPT_MS } from './constants.ts'

/** The head start of an address over the next one (RFC 8305, section 5). */
const HEAD_START_MS = 250

/** How long each address gets in the second round. TCP sends at least four SYNs in that time. */
const SECOND_ATTEMPT_MS = 8_000

/**
 * Opens a connection to the first address of a host that accepts it. Each address is tried
 * until `signal` aborts or the kernel gives up. Later errors of the socket need no listener.
 *
 * @param options - with `isPaused`, Node reads nothing, so that other code can take the descriptor
 */
export async function openSocket(
  target: NetConnectOpts,
  options: { readonly signal?: AbortSignal | undefined; readonly isPaused?: boolean } = {},
): Promise<Socket> {
  const { signal, isPaused } = options
  signal?.throwIfAborted()
  const { promise, resolve, reject } = Promise.withResolvers<Socket>()
  const pending = new Set<Socket>()
  let opened: Socket | undefined
  const start = (to: NetConnectOpts): void => {
    const socket = connect({ ...to, autoSelectFamilyAttemptTimeout: HEAD_START_MS })
    pending.add(isPaused ? socket.pause() : socket)
    // An address that Node abandons gets a socket of its own, which has no such limit.
    socket.on('connectionAttemptTimeout', (host) => start({ ...target, host }))
    socket.on('connect', () => resolve(socket))
    socket.on('error', (error) => pending.delete(socket) && pending.size === 0 && reject(error))
  }
  start(target)
  using _ = signal && addAbortListener(signal, () => reject(signal.reason))
  try {
    opened = await promise
    return opened
  } finally {
    for (const socket of pending) if (socket !== opened) socket.destroy()
  }
}

/**
 * Runs a function that opens its own socket with the given options, such as an HTTP request. If an
 * address has timed out and no other has worked, the function runs once more with more time.
 * Nothing has been sent until then.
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
