/** Accepts SSH connections, and authenticates their clients. */
import type { Socket } from 'node:net'
import { ConnectionSet } from '@mycelium/access/component'
import ssh2, { type Algorithms, type AuthContext, type Connection } from 'ssh2'
import { ATTEMPTS_MAX, LOGIN_BYTES_MAX, LOGIN_MS_MAX, RELAYS_MAX } from '../../constants.ts'
import { type Fingerprint, fingerprintOf } from '../keys.ts'
import type { ServerDeps } from './deps.ts'
import { Login } from './login.ts'
import { isFlooded } from './ssh2-internals.ts'

/**
 * A key exchange in a finite field would block the daemon, ChaCha20 is slow without the native
 * parts of ssh2, and compression would let a small packet take much memory.
 */
const ALGORITHMS = {
  kex: { remove: [/^diffie-hellman/] },
  cipher: { remove: [/^chacha20/] },
  hmac: { remove: [/sha1/] },
  compress: ['none'],
  // SAFETY: ssh2 takes patterns here, which its types lack.
} as unknown as Algorithms

export class SshServer implements Disposable {
  readonly #deps: ServerDeps
  readonly #connections = new ConnectionSet(RELAYS_MAX)
  readonly #relays = new Map<object, string>()

  constructor(deps: ServerDeps) {
    this.#deps = deps
  }

  accept(socket: Socket): void {
    const { clock, hostKey } = this.#deps
    if (!this.#connections.admitStranger(socket)) return
    const cancel = clock.schedule(clock.now() + LOGIN_MS_MAX, () => socket.destroy())
    const settle = (): void => {
      cancel()
      this.#connections.recognize(socket)
    }
    const config = { hostKeys: [hostKey.privateKey], algorithms: ALGORITHMS, ident: 'mycelium' }
    // Each socket has a server of its own, because ssh2 does not tell which socket a client has.
    new ssh2.Server(config, (client) => {
      client.on('error', () => socket.destroy()).on('ready', settle)
      socket.on('data', () => isFlooded({ client, socket }) && socket.destroy())
      this.#authenticate(client, socket)
    }).injectSocket(socket)
    socket.on('close', cancel).on('finish', () => socket.destroy())
    socket.on('data', () => {
      if (this.#connections.isStranger(socket) && socket.bytesRead > LOGIN_BYTES_MAX)
        socket.destroy()
    })
  }

  [Symbol.dispose](): void {
    this.#connections[Symbol.dispose]()
  }

  #authenticate(client: Connection, socket: Socket): void {
    const { audit } = this.#deps
    const address = socket.remoteAddress ?? ''
    let attempts = 0
    const refused = (): void => {
      if (attempts > 0)
        audit.append({ event: 'ssh:refused', address, reason: 'no valid key', isStranger: true })
    }
    const decide = async (attempt: AuthContext): Promise<void> => {
      const fingerprint = await this.#check(attempt)
      if (!socket.writable) return
      if (fingerprint === undefined) return attempt.reject(['publickey'])
      // Without a signature, the client only asks whether it should sign with this key.
      if ('signature' in attempt && attempt.signature) {
        const user = attempt.username
        socket.off('close', refused)
        audit.append({ event: 'ssh:login', address, detail: { user, fingerprint } })
        const relays = this.#relays
        new Login(this.#deps, { client, socket, address, user, fingerprint, relays }).serve()
      }
      attempt.accept()
    }
    socket.on('close', refused)
    client.on('authentication', (attempt) => {
      if (++attempts > ATTEMPTS_MAX) client.end()
      else decide(attempt).catch(() => socket.destroy())
    })
  }

  /** Returns the fingerprint of a person's key, unless the attempt has a wrong signature. */
  async #check(attempt: AuthContext): Promise<Fingerprint | undefined> {
    if (attempt.method !== 'publickey') return undefined
    const { key, blob, signature, hashAlgo } = attempt
    const fingerprint = fingerprintOf(key.data)
    if (!(await this.#deps.keys.has(fingerprint))) return undefined
    const parsed = ssh2.utils.parseKey(key.data)
    const usesSha1 = key.algo === 'ssh-rsa' && hashAlgo === undefined
    if (parsed instanceof Error || parsed.type !== key.algo || usesSha1) return undefined
    // `verify` returns an error where its type promises a boolean.
    const verdict: unknown = !signature || (blob && parsed.verify(blob, signature, hashAlgo))
    return verdict === true ? fingerprint : undefined
  }
}
