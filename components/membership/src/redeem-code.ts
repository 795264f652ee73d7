/** The joiner's side of a join code: it finds the issuer and gets a token from it. */
import { EventEmitter, on } from 'node:events'
import { isIPv6 } from 'node:net'
import { clientOf, NODE_COMMANDS, NotReadyError, UsageError } from '@mycelium/component'
import { type ActionContext, localNodeOf } from '@mycelium/component/cli'
import { DEFAULT_PORTS } from '@mycelium/component/core'
import { dialProtocol, isLoopbackOnly, type LanAnswer, startLanDiscovery } from '@mycelium/fabric'
import {
  decodeToken,
  encodeToken,
  JOIN_CODE_PROTOCOL,
  type JoinCode,
  JoinCodeError,
  MemberAlreadyError,
  type NetworkId,
  parseJoinCode,
  redeemJoinCode,
} from '@mycelium/identity'
import { messageOf } from '@mycelium/interface/errors'
import { mdnsNameOf } from './join-codes.ts'

/** How long the LAN is searched. It covers four queries, for Wi-Fi that loses multicast. */
const SEARCH_MS = 8_000
/** How long further answers are awaited after the first, which may be a false one. */
const LATE_ANSWER_MS = 1_500
/** The timeout of one connection and its exchange. */
const EXCHANGE_MS = 10_000
/** The maximum number of responders that are tried. Each can test one guess of the code. */
export const RESPONDERS_MAX = 3
/** The number of addresses of its issuer that a token may have. */
const TOKEN_ADDRESSES_MAX = 16
const DEFAULT_PORT = DEFAULT_PORTS.listen
const USE_TOKEN = 'use a long token from "token create" with mycelium join --token-file FILE'

type Endpoint = Pick<LanAnswer, 'host' | 'port'>

/**
 * Returns the token for a typed code. The code stays valid until that token is used.
 * The option `at` names the issuer as `HOST` or `HOST:PORT`. Without it, mDNS finds the issuer.
 */
export async function tokenForCode(
  text: string,
  at: string | undefined,
  context: ActionContext,
): Promise<string> {
  const { signal } = context
  const code = parseJoinCode(text)
  const endpoint = at === undefined ? undefined : parseEndpoint(at)
  const { network } = await clientOf(NODE_COMMANDS)('identity.show', {}, context)
  if (network !== undefined) throw new MemberAlreadyError(network as NetworkId)
  if (endpoint) return await redeemAt(code, endpoint, signal)
  const { listen } = await (await localNodeOf(context)).configOf(context.paths)
  if (isLoopbackOnly(listen)) {
    throw new UsageError('this node listens only on loopback, so it does not use mDNS: give --at')
  }
  return await redeemAtAny(code, search(mdnsNameOf(code.tag), listen, signal), signal)
}

/** @internal Tries the responders in turn, and rejects with the most telling failure. */
export async function redeemAtAny(
  code: JoinCode,
  answers: AsyncIterable<LanAnswer> | Iterable<LanAnswer>,
  signal: AbortSignal,
): Promise<string> {
  const tried = new Set<string>()
  const refusing = new Set<string>()
  let failure: Error | undefined
  for await (const answer of answers) {
    const key = `${answer.host}:${answer.port}`
    // An issuer with two addresses would count one typing error twice.
    if (tried.has(key) || refusing.has(answer.peer)) continue
    tried.add(key)
    try {
      return await redeemAt(code, answer, signal)
    } catch (error) {
      signal.throwIfAborted()
      if (error instanceof JoinCodeError) refusing.add(answer.peer)
      if (!(failure instanceof JoinCodeError)) failure = error as Error
    }
    if (tried.size >= RESPONDERS_MAX) break
  }
  if (failure !== undefined) throw failure
  throw new NotReadyError(
    `no machine on this LAN answers for a code that starts with ${code.tag}`,
    {
      fix:
        'check the code, and that its node has not restarted. If multicast does not pass, add ' +
        `--at HOST, or ${USE_TOKEN}`,
    },
  )
}

async function* search(
  name: string,
  listen: readonly string[],
  signal: AbortSignal,
): AsyncGenerator<LanAnswer> {
  const events = new EventEmitter()
  const answers = on(events, 'answer', { signal, close: ['end'] })
  const end = (): void => void events.emit('end')
  const timers = [setTimeout(end, SEARCH_MS)]
  const found = (answer: LanAnswer): void => {
    if (answer.name !== name) return
    if (timers.length === 1) timers.push(setTimeout(end, LATE_ANSWER_MS))
    events.emit('answer', answer)
  }
  try {
    using _discovery = await startLanDiscovery({}, { listen, asksFor: name, found })
    for await (const [answer] of answers) yield answer as LanAnswer
  } finally {
    for (const timer of timers) clearTimeout(timer)
  }
}

async function redeemAt(
  code: JoinCode,
  { host, port }: Endpoint,
  outer: AbortSignal,
): Promise<string> {
  const timeout = AbortSignal.timeout(EXCHANGE_MS)
  const signal = AbortSignal.any([outer, timeout])
  try {
    const socket = await dialProtocol({ host, port, protocol: JOIN_CODE_PROTOCOL, signal })
    const { remoteAddress = host } = socket
    signal.addEventListener('abort', () => socket.destroy())
    const channel = { chunks: socket, send: (bytes: Uint8Array) => void socket.write(bytes) }
    const token = await redeemJoinCode(code, channel).finally(() => socket.destroy())
    return preferring(`/ip${isIPv6(remoteAddress) ? 6 : 4}/${remoteAddress}/tcp/${port}`, token)
  } catch (cause) {
    outer.throwIfAborted()
    if (cause instanceof JoinCodeError) throw cause
    const why = timeout.aborted ? `no response in ${EXCHANGE_MS / 1_000} s` : messageOf(cause)
    const remedy =
      (cause as NodeJS.ErrnoException).syscall === 'getaddrinfo'
        ? "give the machine's IP address instead of its name"
        : 'check that its node runs and that no firewall blocks this port'
    throw new NotReadyError(`the code cannot be used at ${host}, TCP port ${port}: ${why}`, {
      cause,
      fix: `${remedy}, or ${USE_TOKEN}`,
    })
  }
}

/** Puts the address that has just worked before the token's others, which may be unreachable. */
function preferring(address: string, text: string): string {
  const token = decodeToken(text)
  const issuers = token.issuers.map(({ node, addresses }) => ({
    node,
    addresses: [address, ...addresses].slice(0, TOKEN_ADDRESSES_MAX),
  }))
  return encodeToken({ ...token, issuers })
}

function parseEndpoint(text: string): Endpoint {
  if (isIPv6(text)) return { host: text, port: DEFAULT_PORT }
  const [, bracketed, host = bracketed, port = DEFAULT_PORT] =
    /^(?:\[([\da-f:.]+)\]|([\w.-]+))(?::(\d{1,5}))?$/i.exec(text) ?? []
  if (host === undefined || Number(port) < 1 || Number(port) > 65_535) {
    throw new UsageError(`--at takes HOST or HOST:PORT, such as 192.168.1.20, not ${text}`)
  }
  return { host, port: Number(port) }
}
