/** Connects to one of the full nodes of a context. */
import { channel } from 'node:diagnostics_channel'
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { setTimeout } from 'node:timers/promises'
import { connect, type TLSSocket } from 'node:tls'
import { connectPatiently } from '@mycelium/interface/net'
import { codeOf, NotReadyError } from '../errors.ts'
import { addressesIn, learnAddresses, readAddresses } from './context-addresses.ts'
import { type Login, readContext } from './context-file.ts'
import {
  ADDRESSES_HEADER,
  API_HOST_NAME,
  REMOTE_PREFIX,
  STALE_CHANNEL,
  STALE_HEADER,
} from './remote-target.ts'

/** The head start of each address over the next (RFC 8305, section 5). */
const ATTEMPT_DELAY_MS = 250
/** The time limit of one connection attempt, with its handshake. */
const CONNECT_MS_MAX = 10_000
/** The errors of OpenSSL for a certificate of another CA. */
const OTHER_CA = /^(?:UNABLE_TO_(?:GET_ISSUER|VERIFY_LEAF)|CERT_SIGNATURE_FAILURE)/

export interface RemoteConnection {
  readonly socket: Duplex
  /** The request headers, which hold the key. */
  readonly headers: Readonly<Record<string, string>>
  /** Remembers which addresses the next command should try. It never rejects. */
  learn(response: IncomingMessage): Promise<void>
}

/**
 * Connects to the first node that proves to be of the network. Nothing has been sent by then, so a
 * command never runs twice. Rejects with `ERR_NODE_NOT_READY` if there is no such node.
 */
export async function connectRemote(
  target: string,
  signal: AbortSignal | undefined,
): Promise<RemoteConnection> {
  const folder = target.slice(REMOTE_PREFIX.length)
  const login = await readContext(folder)
  const addresses = await readAddresses(folder, login)
  const { socket, address } = await connectFirst({ ...login, addresses }, signal)
  return {
    socket,
    headers: { authorization: `Bearer ${login.secret}` },
    learn: async ({ headers }) => {
      if (headers[ADDRESSES_HEADER] === undefined) return
      const announced = addressesIn(String(headers[ADDRESSES_HEADER]))
      const isStale = STALE_HEADER in headers
      if (isStale) channel(STALE_CHANNEL).publish({})
      await learnAddresses(folder, login, { address, announced, isStale }).catch(() => {})
    },
  }
}

async function connectFirst(
  { network, ca, addresses }: Login,
  given: AbortSignal | undefined,
): Promise<{ readonly socket: TLSSocket; readonly address: string }> {
  const settled = new AbortController()
  const attempt = async (address: string, options: object, signal: AbortSignal) => {
    const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? []
    // The explicit option overrides NODE_TLS_REJECT_UNAUTHORIZED.
    const trust = { ca, servername: API_HOST_NAME, rejectUnauthorized: true }
    const socket = connect({ host, port: Number(port), ...trust, ...options })
    socket.setTimeout(CONNECT_MS_MAX)
    const late = (): void =>
      void socket.destroy(Object.assign(new Error('no answer'), { code: 'ETIMEDOUT' }))
    try {
      await once(socket.once('timeout', late), 'secureConnect', { signal })
      signal.throwIfAborted()
      settled.abort()
      return { socket: socket.off('timeout', late).setTimeout(0).setNoDelay(), address }
    } catch (error) {
      socket.on('error', () => {}).destroy()
      throw error
    }
  }
  const attempts = addresses.map(async (address, index) => {
    const signal = AbortSignal.any([settled.signal, ...(given ? [given] : [])])
    await setTimeout(index * ATTEMPT_DELAY_MS, undefined, { signal })
    return await connectPatiently((options) => attempt(address, options, signal))
  })
  return await Promise.any(attempts).catch(({ errors }: AggregateError) => {
    given?.throwIfAborted()
    const causes = addresses.map((address, index) => `${address}: ${codeOf(errors[index])}`)
    const fix = errors.some((error) => OTHER_CA.test(codeOf(error) ?? ''))
      ? "a server has another CA than this login. If an admin has replaced the network's CA, " +
        'ask for a new invitation or key, and run mycelium context remove NAME and mycelium login'
      : 'check that a full node runs, and that this machine reaches its port. That port is also ' +
        'closed once the last person and API key are removed: then ask for a new invitation'
    throw new NotReadyError(`no node of ${network} answers (${causes.join(', ')})`, { fix })
  })
}
