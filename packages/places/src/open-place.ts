import { setMaxListeners } from 'node:events'
import {
  checkPlaceCall,
  checkRealRange,
  CodedError,
  PlaceClosedError,
  PlaceUnavailableError,
} from '@mycelium/interface'
import type { AbortOptions, PlaceCreateOptions } from '@mycelium/interface'
import { unlessAborted } from '@mycelium/interface/system'
import { parsePlaceUrl } from './address.ts'
import type { PlaceAddress } from './address.ts'
import { CALLS_MAX, TEXT_LENGTH_MAX, TIMEOUT_MS_DEFAULT, TIMEOUT_MS_MAX } from './constants.ts'
import { Folder } from './folder/folder.ts'
import type { Backend, OpenedPlace, PlaceInit, PlaceLogin } from './types.ts'
import { Bucket } from './web/bucket.ts'
import { WebDav, WebFolder } from './web/web-folder.ts'

/**
 * Opens a witness. It does no I/O before the first call, so an unreachable witness can be opened.
 * An idle one does not keep the process alive.
 *
 * @param url - `file:///mnt/nas/garden`, `s3://bucket/garden?endpoint=https://host&region=name`,
 * `davs://nas/garden` (`dav:` without TLS), or the read-only `https://host/garden`
 * @throws {RangeError} `url` or a value of `init` is invalid
 */
export function openPlace(url: string, init: PlaceInit = {}): OpenedPlace {
  const { login, timeoutMs = TIMEOUT_MS_DEFAULT } = init
  checkRealRange('timeoutMs', timeoutMs, [1, TIMEOUT_MS_MAX])
  const address = parsePlaceUrl(url)
  if (login !== undefined) checkLogin(address, login)
  return new BoundedPlace(address.url, backendOf(address, login), timeoutMs)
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

/** Adds what all backends share: argument checks, timeouts, the call limit and disposal. */
class BoundedPlace implements OpenedPlace {
  readonly url: string
  readonly #backend: Backend
  readonly #timeoutMs: number
  readonly #calls = new Set<AbortController>()
  #isClosed = false

  constructor(url: string, backend: Backend, timeoutMs: number) {
    this.url = url
    this.#backend = backend
    this.#timeoutMs = timeoutMs
  }

  async create(path: string, data: Uint8Array, options?: PlaceCreateOptions): Promise<boolean> {
    const beside = options?.beside ?? []
    checkPlaceCall(path, data, beside)
    return this.#run((signal) => this.#backend.create({ path, data }, beside, signal), options)
  }

  async read(path: string, options?: AbortOptions): Promise<Uint8Array | undefined> {
    checkPlaceCall(path)
    const found = await this.#run((signal) => this.#backend.read(path, signal), options)
    return found && new Uint8Array(found)
  }

  async write(path: string, data: Uint8Array, options?: AbortOptions): Promise<void> {
    checkPlaceCall(path, data)
    await this.#run((signal) => this.#backend.write({ path, data }, signal), options)
  }

  async remove(path: string, options?: AbortOptions): Promise<void> {
    checkPlaceCall(path)
    await this.#run((signal) => this.#backend.remove(path, signal), options)
  }

  isServedHere(options?: AbortOptions): Promise<boolean> {
    return this.#run((signal) => this.#backend.isServedHere(signal), options)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    for (const call of this.#calls) call.abort(new PlaceClosedError(this.url))
    this.#backend.close()
  }

  /**
   * Runs a call. If its caller aborts, it continues until its timeout so as not to stop halfway.
   */
  async #run<T>(work: (signal: AbortSignal) => Promise<T>, options?: AbortOptions): Promise<T> {
    const { url } = this
    if (this.#isClosed) throw new PlaceClosedError(url)
    options?.signal?.throwIfAborted()
    if (this.#calls.size >= CALLS_MAX) {
      throw new PlaceUnavailableError(url, `${CALLS_MAX} calls are already pending`)
    }
    const call = new AbortController()
    setMaxListeners(0, call.signal)
    this.#calls.add(call)
    const timer = setTimeout(() => {
      call.abort(new PlaceUnavailableError(url, `no response in ${this.#timeoutMs / 1_000} s`))
    }, this.#timeoutMs)
    const done = unlessAborted(work(call.signal), call.signal)
      .catch((cause: NodeJS.ErrnoException) => {
        call.abort(cause) // cancel the call's other requests
        if (cause instanceof CodedError) throw cause
        throw new PlaceUnavailableError(url, cause.code ?? cause.message, { cause })
      })
      .finally(() => {
        clearTimeout(timer)
        this.#calls.delete(call)
      })
    return unlessAborted(done, options?.signal)
  }
}
