/** Creates TLS 1.3 servers and client connections, with the addon or with `node:tls`. */
import { constants } from 'node:crypto'
import { addAbortListener } from 'node:events'
import { createServer as createTcpServer, type Server, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { connect, createServer, type SecureContextOptions, type TLSSocket } from 'node:tls'
import { openSocket } from '@mycelium/interface/net'
import { loadLinksAddon } from './addon.ts'
import { ownCiphers } from './ciphers.ts'
import { EXPORTER_LABEL } from './link-proof.ts'
import type { LinkSocket } from './link-socket.ts'
import { NativeSocket, type NativeSocketInit } from './native-socket.ts'
import type { TlsAddress } from './tls-address.ts'

/** The ALPN protocol, which keeps another TLS service on the port from being mistaken for ours. */
const ALPN = 'mycelium-bulk/2'

/**
 * The time within which a probe of `watchMachine` usually resets its connection. The addon takes a
 * connection only afterwards, because its TLS state and buffers cost more than the probe itself.
 */
const PROBE_RESET_MS = 2

/**
 * The TLS implementation: the addon's threads, or `node:tls` on the event loop. Both speak the same
 * TLS 1.3.
 */
export type TlsEngine = 'native' | 'node'

/** PEM of a certificate and of the key that it names. */
export interface TlsCredentials {
  readonly certificate: string
  readonly privateKey: string
}

/** The TLS options. They are reread for each connection, because certificates are renewed. */
export interface TlsInit extends TlsCredentials {
  /** @default 'native' where the addon loads */
  readonly engine?: TlsEngine
  /** @default the suites for this CPU */
  readonly ciphers?: string
}

export interface TlsServerInit {
  readonly handshakeTimeout: number
  readonly maxConnections: number
}

/** The target of a connection: an address, or an existing stream to tunnel through. */
export type TlsTarget = TlsAddress | { readonly socket: Duplex }

function contextOf({
  certificate,
  privateKey,
  ciphers = ownCiphers(),
}: TlsInit): SecureContextOptions {
  return {
    cert: certificate,
    key: privateKey,
    minVersion: 'TLSv1.3',
    maxVersion: 'TLSv1.3',
    ciphers,
    // Without tickets and without a store for them a session cannot be resumed.
    secureOptions: constants.SSL_OP_NO_TICKET,
  }
}

/** Returns the addon's options for a connection, or `undefined` if `node:tls` is used. */
function nativeInitOf(init: TlsInit): Omit<NativeSocketInit, 'isServer'> | undefined {
  const addon = init.engine === 'node' ? undefined : loadLinksAddon()
  if (addon === undefined) return undefined
  const { certificate, privateKey, ciphers = ownCiphers() } = init
  const context = addon.createContext({ certificate, privateKey, alpn: ALPN, ciphers })
  return { addon, context, exporterLabel: EXPORTER_LABEL }
}

/**
 * Creates a TLS 1.3 server that requests a client certificate and is not yet listening. A peer
 * passed to `onSocket` has only proven the key in its certificate, so the caller must check that
 * key.
 */
export function createTlsServer(
  init: TlsInit,
  serverInit: TlsServerInit,
  onSocket: (socket: LinkSocket) => void,
): Server {
  const isNative = nativeInitOf(init) !== undefined
  const create = isNative ? createNativeServer : createNodeServer
  const server = create(init, serverInit, onSocket)
  server.maxConnections = serverInit.maxConnections
  return server
}

function createNodeServer(
  credentials: TlsInit,
  { handshakeTimeout }: TlsServerInit,
  onSocket: (socket: LinkSocket) => void,
): Server {
  const server = createServer({
    ...contextOf(credentials),
    requestCert: true,
    rejectUnauthorized: false, // there is no chain: the caller checks the key
    handshakeTimeout,
    ALPNProtocols: [ALPN],
  })
  let { certificate } = credentials
  server.prependListener('connection', () => {
    if (credentials.certificate === certificate) return
    certificate = credentials.certificate
    server.setSecureContext(contextOf(credentials))
  })
  server.on('tlsClientError', () => {}) // a failed handshake needs no action
  server.on('secureConnection', (socket) => {
    if (socket.alpnProtocol === ALPN) {
      socket.setNoDelay(true)
      onSocket(socket)
    } else {
      refuse(socket)
    }
  })
  return server
}

function createNativeServer(
  init: TlsInit,
  { handshakeTimeout }: TlsServerInit,
  onSocket: (socket: LinkSocket) => void,
): Server {
  let certificate = ''
  let native: ReturnType<typeof nativeInitOf>
  const take = (socket: Socket): void => {
    // A connection that was reset has no address.
    if (socket.remoteAddress === undefined) return refuse(socket)
    if (init.certificate !== certificate) native = nativeInitOf(init)
    certificate = init.certificate
    if (native === undefined) return refuse(socket)
    const link = new NativeSocket(socket, { ...native, isServer: true })
    const late = setTimeout(() => link.destroy(), handshakeTimeout)
    link.opened.then(
      () => {
        clearTimeout(late)
        onSocket(link)
      },
      () => clearTimeout(late), // a failed handshake needs no action
    )
  }
  return createTcpServer({ pauseOnConnect: true, noDelay: true }, (socket) => {
    setTimeout(take, PROBE_RESET_MS, socket)
  })
}

/** Closes an unwanted connection. */
export function refuse(socket: Duplex): void {
  socket.on('error', () => {}) // its errors do not matter
  socket.destroy()
}

/**
 * Opens a connection whose peer has proven the key in its certificate, and lets `check` verify that
 * key. Rejects with the error of `check`, a system error, or the reason of `signal`.
 */
export async function dialTls(
  target: TlsTarget,
  init: TlsInit,
  check: (socket: LinkSocket) => void,
  signal: AbortSignal,
): Promise<LinkSocket> {
  signal.throwIfAborted()
  if ('socket' in target) return await dialNode(target.socket, init, check, signal)
  // A TLS context costs more than a refused connection, so a dead peer must not cause one.
  const tcp = await openSocket({ ...target, noDelay: true }, { signal, isPaused: true })
  let link: NativeSocket | undefined
  using _ = addAbortListener(signal, () => (link ?? tcp).destroy(signal.reason as Error))
  try {
    signal.throwIfAborted()
    const native = nativeInitOf(init)
    if (native === undefined) return await dialNode(tcp, init, check, signal)
    link = new NativeSocket(tcp, { ...native, isServer: false })
    await link.opened
    check(link)
    return link
  } catch (error) {
    refuse(link ?? tcp)
    signal.throwIfAborted()
    throw error
  }
}

async function dialNode(
  stream: Duplex,
  credentials: TlsInit,
  check: (socket: LinkSocket) => void,
  signal: AbortSignal,
): Promise<TLSSocket> {
  return await new Promise<TLSSocket>((resolve, reject) => {
    const socket = connect({
      socket: stream,
      ...contextOf(credentials),
      rejectUnauthorized: false, // no chain: `check` compares the key itself
      checkServerIdentity: () => undefined,
      ALPNProtocols: [ALPN],
    })
    const settle = (): void => {
      signal.removeEventListener('abort', abort)
      socket.removeListener('error', fail)
      socket.removeListener('close', closed)
    }
    const fail = (error: Error): void => {
      settle()
      refuse(socket)
      reject(error)
    }
    const closed = (): void => fail(new Error('the connection was closed in its handshake'))
    const abort = (): void => fail(signal.reason as Error)
    socket.on('error', fail)
    socket.once('close', closed)
    socket.once('secureConnect', () => {
      try {
        check(socket)
      } catch (error) {
        return fail(error as Error)
      }
      settle()
      socket.setNoDelay(true)
      resolve(socket)
    })
    signal.addEventListener('abort', abort)
  })
}
