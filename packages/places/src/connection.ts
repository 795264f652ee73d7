import { setMaxListeners } from 'node:events'
import {
  checkRealRange,
  CodedError,
  PlaceClosedError,
  PlaceUnavailableError,
} from '@mycelium/interface'
import type { AbortOptions } from '@mycelium/interface'
import { ABORT_OPTIONS, checkReleasedOptions } from '@mycelium/interface/arguments'
import { unlessAborted } from '@mycelium/interface/system'
import { parsePlaceUrl } from './address.ts'
import type { PlaceAddress } from './address.ts'
import { CALLS_MAX, TEXT_LENGTH_MAX, TIMEOUT_MS_MAX } from './constants.ts'
import { Folder } from './folder/folder.ts'
import { errorClassOf, TransientError } from './transient.ts'
import type { Backend, PlaceLogin } from './types.ts'
import { Bucket } from './web/bucket.ts'
import { RestServer } from './web/rest-server.ts'
import { WebDav, WebFolder } from './web/web-folder.ts'

/** The backend of a URL, with what all backends share: timeouts, the call limit and disposal. */
export class Connection {
  readonly url: string
  readonly backend: Backend
  readonly #timeoutMs: number
  readonly #calls = new Set<AbortController>()
  #isClosed = false

  /** @throws {RangeError} an argument is invalid */
  constructor(url: string, login: PlaceLogin | undefined, timeoutMs: number, restServer?: string) {
    checkRealRange('timeoutMs', timeoutMs, [1, TIMEOUT_MS_MAX])
    const address = parsePlaceUrl(restServer ?? url)
    if (login !== undefined) checkLogin(address, login)
    this.url = restServer === undefined ? address.url : url
    this.backend =
      restServer === undefined ? backendOf(address, login) : restServerOf(url, address, login)
    this.#timeoutMs = timeoutMs
  }

  close(): void {
    this.#isClosed = true
    for (const call of this.#calls) call.abort(new PlaceClosedError(this.url))
    this.backend.close()
  }

  /**
   * Runs a call. If its caller aborts, it continues until its timeout so as not to stop halfway.
   */
  async run<T>(work: (signal: AbortSignal) => Promise<T>, options?: AbortOptions): Promise<T> {
    const { url } = this
    if (this.#isClosed) throw new PlaceClosedError(url)
    checkReleasedOptions('a call', options, ABORT_OPTIONS)
    options?.signal?.throwIfAborted()
    if (this.#calls.size >= CALLS_MAX) {
      throw new PlaceUnavailableError(url, `${CALLS_MAX} calls are already pending`)
    }
    const call = new AbortController()
    setMaxListeners(0, call.signal)
    this.#calls.add(call)
    const timer = setTimeout(() => {
      call.abort(new TransientError(url, `no response in ${this.#timeoutMs / 1_000} s`))
    }, this.#timeoutMs)
    const done = unlessAborted(work(call.signal), call.signal)
      .catch((cause: NodeJS.ErrnoException) => {
        call.abort(cause) // cancel the call's other requests
        if (cause instanceof CodedError) throw cause
        throw new (errorClassOf(cause.code))(url, cause.code ?? cause.message, { cause })
      })
      .finally(() => {
        clearTimeout(timer)
        this.#calls.delete(call)
      })
    return unlessAborted(done, options?.signal)
  }
}

function checkLogin({ kind }: PlaceAddress, { user, password }: PlaceLogin): void {
  if (kind === 'folder') throw new RangeError('login must be left out for a directory')
  const isLine = (text: unknown): boolean =>
    typeof text === 'string' && text.length <= TEXT_LENGTH_MAX && /^\P{Cc}+$/u.test(text)
  if (!isLine(user) || !isLine(password)) {
    throw new RangeError(
      `login must have a user and a password, each a line of 1 to ${TEXT_LENGTH_MAX} characters`,
    )
  }
  if (kind === 's3' ? /[^!-~]/.test(user) : user.includes(':')) {
    const rule = kind === 's3' ? 'of ASCII without spaces' : 'without a colon'
    throw new RangeError(`login must have a user ${rule}`)
  }
}

function restServerOf(url: string, server: PlaceAddress, login: PlaceLogin | undefined): Backend {
  if (server.kind === 'http') return new RestServer({ url, base: server.base }, login)
  throw new RangeError(`restServer must be an HTTP URL, got ${server.url}`)
}

function backendOf(address: PlaceAddress, login: PlaceLogin | undefined): Backend {
  switch (address.kind) {
    case 'folder':
      return new Folder(address)
    case 's3':
      return new Bucket(address, login)
    case 'webdav':
      return new WebDav(address, login)
    case 'http':
      return new WebFolder(address, login)
  }
}
