/** Servers and clients over `createTlsChannels`, in which a key's fingerprint is its node ID. */
import { type AbortOptions, BulkUnreachableError, type NodeId } from '@mycelium/interface'
import { ABORT_OPTIONS, checkFields, checkOptions, checkType } from '@mycelium/interface/arguments'
import { errorOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import { CHANNEL_INIT, CREDENTIALS } from '../arguments.ts'
import type { ChannelInit } from '../channel-config.ts'
import { PeerKeyError } from '../errors.ts'
import type { LinkedChannel } from '../linked-channel.ts'
import { FINGERPRINT, type NodeCertificate } from '../self-signed-certificate.ts'
import { pathNameOf, type TlsAddress } from '../tls-address.ts'
import { createTlsChannels, type TlsChannelsInit, type TlsPeer } from '../tls-channels.ts'
import { type Channel, PinnedChannel } from './channel.ts'

const PURPOSE = 'channel'
const ADDRESS = /^(?:\[([\da-f:.]+(?:%[\w.-]+)?)\]|([\w.-]+)):(\d{1,5})$/i
const PORT_MAX = 65_535
/** The pause between the attempts of `waitForPeer`. */
const REDIAL_MS = 250

/** The options of `listen`. Those of {@link ChannelInit} apply to each of its channels. */
export interface ListenOptions extends ChannelInit, AbortOptions {
  /** This end's key, from `loadOrCreateKey`. */
  readonly key: NodeCertificate
  /** The fingerprints of the keys that may connect. */
  readonly allow: readonly string[]
  /**
   * Gets the error of a handler, whose channel is then aborted. The server goes on.
   * @default a process warning
   */
  readonly onError?: (error: Error) => void
}

/** The options of `connect`. `signal` ends the attempt, but not the channel. */
export interface ConnectOptions extends ChannelInit, AbortOptions {
  /** This end's key, from `loadOrCreateKey`. */
  readonly key: NodeCertificate
  /** The fingerprint of the server's key. */
  readonly pin: string
  /**
   * Tries again until the server is there and allows this key. Another key at its address still
   * ends the wait.
   * @default false
   */
  readonly waitForPeer?: boolean
}

/** A server of `listen`. */
export interface ChannelServer extends AsyncDisposable {
  /** Where it listens, as `HOST:PORT`. */
  readonly address: string
  /**
   * Replaces the list `allow`, and aborts the open channels of keys that it no longer has.
   *
   * @throws {TypeError} a fingerprint is malformed
   */
  setAllowed(fingerprints: readonly string[]): void
  /** Stops listening, and aborts its open channels. It is idempotent. */
  close(): Promise<void>
}

/**
 * Listens on `HOST:PORT` with TLS 1.3, and calls `handler` for each channel. Port 0 picks a free
 * one. The channel is closed when the handler's promise resolves, and aborted if it rejects.
 *
 * Rejects with a `TypeError` or `RangeError` for a wrong argument, and with the system's error if
 * it cannot listen.
 */
export async function listen(
  address: string,
  options: ListenOptions,
  handler: (channel: Channel) => unknown,
): Promise<ChannelServer> {
  const target = parseAddress(address, 0)
  const shape = { key: 'object', allow: 'array', onError: 'function?' } as const
  checkOptions('listen', options, { ...shape, ...ABORT_OPTIONS, ...CHANNEL_INIT })
  checkType('handler', handler, 'function')
  const { key, allow, onError, signal, ...limits } = options
  if (allow.length === 0) throw new RangeError('allow must have a fingerprint, got none')
  const peers = peersOf('allow', allow)
  let allowed = new Set(allow)
  const provider = createTlsChannels({}, { ...limits, ...identityOf(key), peers, listen: target })
  const accepted = provider.accept(PURPOSE)
  await provider.start(signal && { signal })
  let isClosed = false
  const open = new Set<LinkedChannel>()
  const abortUnlessAllowed = (bulk: LinkedChannel): boolean => {
    const isAllowed = allowed.has(bulk.remote)
    if (!isAllowed) bulk.abort(new Error(`the key ${bulk.remote} is no longer allowed`))
    return isAllowed
  }
  const serve = async (bulk: LinkedChannel): Promise<void> => {
    // A connection that was authenticated before a change of the list can still open a channel.
    if (!abortUnlessAllowed(bulk)) return
    open.add(bulk)
    try {
      await handler(new PinnedChannel(bulk))
      await bulk.close()
    } catch (cause) {
      const error: NodeJS.ErrnoException = errorOf(cause)
      bulk.abort(error)
      if (isClosed && error.code === 'ERR_BULK_CLOSED') return
      if (onError) onError(error)
      else process.emitWarning(error)
    } finally {
      open.delete(bulk)
    }
  }
  const setAllowed = (fingerprints: readonly string[]): void => {
    provider.setPeers(peersOf('fingerprints', fingerprints))
    allowed = new Set(fingerprints)
    for (const bulk of open) abortUnlessAllowed(bulk)
  }
  const serving = (async () => {
    for await (const bulk of accepted) void serve(bulk)
  })()
  const close = async (): Promise<void> => {
    isClosed = true
    await Promise.all([provider.stop(), serving])
  }
  const listening = pathNameOf(provider.address ?? target)
  return { address: listening, setAllowed, close, [Symbol.asyncDispose]: close }
}

/**
 * Opens a channel to a server of `listen` at `HOST:PORT`. With up to 16 addresses of that server,
 * it uses all at once, and goes on while one of them works.
 *
 * Rejects with a `TypeError` or `RangeError` for a wrong argument, with `ERR_RHIZOMORPH_PEER_KEY`
 * if the server has another key, and with `ERR_BULK_UNREACHABLE` if it is absent or does not allow
 * this one.
 */
export async function connect(
  address: string | readonly string[],
  options: ConnectOptions,
): Promise<Channel> {
  checkType('address', address, 'string|array')
  const addresses = [...new Set([address].flat())]
  if (addresses.length === 0) throw new RangeError('address must have a HOST:PORT, got none')
  const paths = addresses.map((one) => parseAddress(one, 1))
  const shape = { key: 'object', pin: 'string', waitForPeer: 'boolean?' } as const
  checkOptions('connect', options, { ...shape, ...ABORT_OPTIONS, ...CHANNEL_INIT })
  const { key, pin, waitForPeer, signal: given, ...limits } = options
  const signal = given ?? new AbortController().signal
  const node = nodeOf('pin', pin)
  const peers = [{ node, fingerprint: pin, paths }]
  // A provider that does not listen holds nothing but its channels, so it needs no `stop`.
  const provider = createTlsChannels({}, { ...limits, ...identityOf(key), peers })
  for (; ; await pause(REDIAL_MS, signal)) {
    try {
      return new PinnedChannel(await provider.open(node, PURPOSE, { signal }))
    } catch (error) {
      if (!(error instanceof BulkUnreachableError) || error === signal.reason) throw error
      if (error.cause instanceof PeerKeyError) throw error.cause
      if (waitForPeer) continue
      const why = `no server at ${addresses.join(' or ')} accepts the key ${key.fingerprint}`
      throw new BulkUnreachableError(node, why, { cause: error })
    }
  }
}

function parseAddress(address: string, portMin: number): TlsAddress {
  checkType('address', address, 'string')
  const [, ipv6, name = '', digits] = ADDRESS.exec(address) ?? []
  const port = Number(digits)
  if (port >= portMin && port <= PORT_MAX) return { host: ipv6 ?? name, port }
  const form = `HOST:PORT with a port from ${portMin} to ${PORT_MAX}`
  throw new RangeError(`address must be ${form}, got "${address}"`)
}

function peersOf(name: string, fingerprints: readonly string[]): readonly TlsPeer[] {
  checkType(name, fingerprints, 'array')
  return [...new Set(fingerprints)].map((fingerprint) => ({
    node: nodeOf(`each of ${name}`, fingerprint),
    fingerprint,
  }))
}

function nodeOf(name: string, fingerprint: string): NodeId {
  checkType(name, fingerprint, 'string')
  if (FINGERPRINT.test(fingerprint)) return fingerprint as NodeId
  throw new TypeError(`${name} must be a fingerprint of 64 hex digits, got "${fingerprint}"`)
}

function identityOf(
  key: NodeCertificate,
): Pick<TlsChannelsInit, 'local' | 'certificate' | 'privateKey'> {
  checkFields('key', key, CREDENTIALS)
  const { certificate, privateKey, fingerprint } = key
  return { local: nodeOf('fingerprint', fingerprint), certificate, privateKey }
}
