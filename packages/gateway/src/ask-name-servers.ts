/** Forwards DNS queries to this machine's name servers. */
import { createSocket } from 'node:dgram'
import { readFile } from 'node:fs/promises'
import { connect, isIPv6 } from 'node:net'
import {
  asksForShortName,
  DNS_PORT,
  hasRecords,
  inDomain,
  isAnswerTo,
  isSuccess,
  isTruncated,
  withAddressesOf,
} from './core/dns-message.ts'
import { nameServersIn, searchDomainsIn } from './core/name-servers.ts'

/** The timeout for one server. A guest's C library waits 5 s in total. */
const ANSWER_MS_MAX = 2_000

export interface NameServer {
  readonly address: string
  readonly port: number
}

export interface ResolverSettings {
  readonly servers: readonly NameServer[]
  readonly searchDomains: readonly string[]
}

/** Returns the settings that this machine's programs use. */
export async function ownResolverSettings(path = '/etc/resolv.conf'): Promise<ResolverSettings> {
  const text = await readFile(path, 'utf8').catch(() => '') // as in the C library
  const servers = nameServersIn(text).map((address) => ({ address, port: DNS_PORT }))
  return { servers, searchDomains: searchDomainsIn(text) }
}

/**
 * Resolves a query as this machine's C library would. A guest knows no search domain, so they are
 * tried here for a name without dots.
 *
 * @returns undefined if no server responds
 */
export async function resolveQuery(
  question: Uint8Array,
  { servers, searchDomains }: ResolverSettings,
): Promise<Uint8Array | undefined> {
  let empty: Uint8Array | undefined
  for (const domain of asksForShortName(question) ? searchDomains : []) {
    const answer = await askNameServers(inDomain(question, domain), servers)
    // A router still knows its own names while its uplink is down.
    if (answer === undefined) break
    if (hasRecords(answer)) return withAddressesOf(question, answer)
    if (isSuccess(answer)) empty ??= withAddressesOf(question, answer)
  }
  const answer = await askNameServers(question, servers)
  // musl gives up a name if the query for one of its two address types fails.
  return answer && hasRecords(answer) ? answer : (empty ?? answer)
}

/**
 * Sends a query to each server in turn.
 *
 * @param question - a DNS message
 * @returns the first response, or undefined if no server responds
 */
export async function askNameServers(
  question: Uint8Array,
  servers: readonly NameServer[],
): Promise<Uint8Array | undefined> {
  for (const server of servers) {
    try {
      const answer = await queryOverUdp(question, server)
      return isTruncated(answer) ? await queryOverTcp(question, server).catch(() => answer) : answer
    } catch {
      // This server is unreachable or silent, so the next one is tried.
    }
  }
  return undefined
}

/**
 * Queries over UDP from a fresh port, so that nobody else knows where to send a forged response.
 */
async function queryOverUdp(
  question: Uint8Array,
  { address, port }: NameServer,
): Promise<Uint8Array> {
  const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>()
  const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4')
  const late = setTimeout(() => reject(new Error('no answer')), ANSWER_MS_MAX)
  socket.on('error', reject)
  socket.on('message', (message) => {
    if (isAnswerTo(question, message)) resolve(message)
  })
  // A connected socket gets an error if nothing listens on the server's port.
  // A callback of `connect` would also run after a failure, where `send` throws.
  socket.on('connect', () => socket.send(question)).connect(port, address)
  try {
    return await promise
  } finally {
    clearTimeout(late)
    socket.close()
  }
}

/** Queries over TCP, where each message has a length prefix (RFC 1035, section 4.2.2). */
async function queryOverTcp(
  question: Uint8Array,
  { address, port }: NameServer,
): Promise<Uint8Array> {
  const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>()
  const socket = connect({ host: address, port })
  const late = setTimeout(() => reject(new Error('no answer')), ANSWER_MS_MAX)
  let heard: Buffer = Buffer.alloc(0)
  socket.on('error', reject)
  socket.on('close', () => reject(new Error('cut off')))
  socket.on('data', (bytes: Buffer) => {
    heard = Buffer.concat([heard, bytes])
    const end = heard.length < 2 ? Infinity : 2 + heard.readUInt16BE()
    if (heard.length < end) return
    const message = heard.subarray(2, end)
    if (isAnswerTo(question, message)) resolve(message)
    else reject(new Error('no answer to this question'))
  })
  socket.write(Uint8Array.of(question.length >> 8, question.length & 0xff, ...question))
  try {
    return await promise
  } finally {
    clearTimeout(late)
    socket.destroy()
  }
}
