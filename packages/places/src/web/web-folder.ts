import { PlaceDeniedError, PlaceFullError, PlaceUnavailableError } from '@mycelium/interface'
import type { PlaceFile } from '@mycelium/interface'
import { STORE_FILE_BYTES_MAX } from '../constants.ts'
import { readWebDavListing } from '../core/listings.ts'
import { checkKnown } from '../known-files.ts'
import { CONTENT, createdFile, createdFolder, foldersOf, unfinishedName } from '../layout.ts'
import type { Backend, FilePart, PlaceLogin } from '../types.ts'
import { HttpClient, isBusy, isSuccess } from './http-client.ts'
import type { HttpResponse, HttpRequest, WebAddress } from './http-client.ts'
import { contentOf, largeGet } from './large-files.ts'

/** The body of a PROPFIND that only asks which entries are directories. */
const LISTING = Buffer.from('<propfind xmlns="DAV:"><prop><resourcetype/></prop></propfind>')

/** A read-only witness: a directory or public bucket served over HTTP. */
export class WebFolder implements Backend {
  protected readonly address: WebAddress
  protected readonly client: HttpClient
  readonly #login: Readonly<Record<string, string>>

  constructor(address: WebAddress, login: PlaceLogin | undefined) {
    this.address = address
    this.client = new HttpClient(address)
    const pair = login && Buffer.from(`${login.user}:${login.password}`).toString('base64')
    this.#login = pair === undefined ? {} : { authorization: `Basic ${pair}` }
  }

  async read(path: string, signal: AbortSignal): Promise<Uint8Array | undefined> {
    return this.readAny([createdFile(path), path], signal)
  }

  create(_file: PlaceFile, _beside: readonly PlaceFile[], _signal: AbortSignal): Promise<boolean> {
    return this.#refuse()
  }

  write(_file: PlaceFile, _signal: AbortSignal): Promise<void> {
    return this.#refuse()
  }

  remove(_path: string, _signal: AbortSignal): Promise<void> {
    return this.#refuse()
  }

  async readLarge(
    path: string,
    part: FilePart | undefined,
    signal: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    const response = await this.fetch(largeGet(path, part), signal)
    const content = contentOf(response, part)
    if (content === undefined && response.status !== 404) throw this.client.failure(response)
    return content
  }

  writeAtomically(_file: PlaceFile, _signal: AbortSignal): Promise<void> {
    return this.#refuse()
  }

  list(_folder: string, _signal: AbortSignal): Promise<readonly string[]> {
    return this.#refuse()
  }

  isServedHere(): Promise<boolean> {
    return this.client.isHere()
  }

  close(): void {
    this.client.close()
  }

  /**
   * Reads the first of `paths` that exists. A hit wins over errors, because a public bucket returns
   * 403 for missing files.
   */
  protected async readAny(
    paths: readonly string[],
    signal: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    const all = await Promise.all(paths.map((path) => this.fetch({ method: 'GET', path }, signal)))
    const found = all.find(({ status }) => status === 200)
    const odd = all.find(({ status }) => status !== 404)
    if (found === undefined && odd !== undefined) throw this.client.failure(odd)
    return found?.body
  }

  protected fetch(message: HttpRequest, signal: AbortSignal): Promise<HttpResponse> {
    const headers = { ...message.headers, ...this.#login }
    return this.client.fetch({ ...message, headers }, signal)
  }

  async #refuse(): Promise<never> {
    throw new PlaceDeniedError(this.address.url, 'HTTP can only be read; WebDAV is davs://')
  }
}

/**
 * A WebDAV witness (RFC 4918). A conditional `PUT` would be simpler, but Apache lets several win.
 */
export class WebDav extends WebFolder {
  override async create(
    { path, data: body }: PlaceFile,
    beside: readonly PlaceFile[],
    signal: AbortSignal,
  ): Promise<boolean> {
    const read = (known: string) => this.readAny([createdFile(known)], signal)
    await checkKnown(this.address.url, beside, read)
    if (beside.length === 0) await this.#makeFolders(path, signal)
    const unfinished = `${foldersOf(path).at(-1) ?? ''}${unfinishedName()}/`
    const headers = { destination: `${this.address.base}${createdFolder(path)}/`, overwrite: 'F' }
    let isMoveSent = false
    try {
      await this.#change({ method: 'MKCOL', path: unfinished }, signal)
      await this.#change({ method: 'PUT', path: unfinished + CONTENT, body }, signal)
      isMoveSent = true
      await this.#change({ method: 'MOVE', path: unfinished, headers }, signal)
      return true
    } catch (error) {
      // The loser of a close race gets the server's error for a failed rename, not always 412.
      const found = await read(path)
      const isRefused = error instanceof PlaceDeniedError || error instanceof PlaceFullError
      // A directory that is emptied during the move would block its name forever.
      const mayMove = isMoveSent && !isRefused && found === undefined
      if (!mayMove) await this.fetch({ method: 'DELETE', path: unfinished }, signal)
      if (found === undefined) throw error
      return false
    }
  }

  override async write({ path, data: body }: PlaceFile, signal: AbortSignal): Promise<void> {
    const busy = (await this.#makeFolders(path, signal)).find(isBusy)
    await this.#change({ method: 'PUT', path, body }, signal).catch((error: unknown) => {
      throw busy && error instanceof PlaceUnavailableError ? this.client.failure(busy) : error
    })
  }

  /** Uploads under another name first, because some servers keep what an aborted PUT has sent. */
  override async writeAtomically({ path, data }: PlaceFile, signal: AbortSignal): Promise<void> {
    const unfinished = `${foldersOf(path).at(-1) ?? ''}${unfinishedName()}`
    const headers = { destination: this.address.base + path, overwrite: 'T' }
    try {
      await this.write({ path: unfinished, data }, signal)
      await this.#change({ method: 'MOVE', path: unfinished, headers }, signal)
    } catch (error) {
      await this.fetch({ method: 'DELETE', path: unfinished }, signal).catch(() => {})
      throw error
    }
  }

  override async list(folder: string, signal: AbortSignal): Promise<readonly string[]> {
    const headers = { depth: '1', 'content-type': 'application/xml' }
    const request = { method: 'PROPFIND', path: `${folder}/`, headers, body: LISTING }
    const response = await this.fetch({ ...request, bytesMax: STORE_FILE_BYTES_MAX }, signal)
    if (response.status === 404) return []
    if (response.status !== 207) throw this.client.failure(response)
    return readWebDavListing(response.body.toString())
  }

  override async remove(path: string, signal: AbortSignal): Promise<void> {
    for (const each of [`${createdFolder(path)}/`, path]) {
      const response = await this.fetch({ method: 'DELETE', path: each }, signal)
      if (isSuccess(response)) return
      if (response.status !== 404) throw this.client.failure(response)
    }
  }

  /**
   * Accepts any status, since servers report an existing directory differently. A real failure
   * shows in the next request.
   */
  async #makeFolders(path: string, signal: AbortSignal): Promise<HttpResponse[]> {
    const responses: HttpResponse[] = []
    for (const folder of foldersOf(path))
      responses.push(await this.fetch({ method: 'MKCOL', path: folder }, signal))
    return responses
  }

  async #change(message: HttpRequest, signal: AbortSignal): Promise<void> {
    const response = await this.fetch(message, signal)
    if (isSuccess(response)) return
    throw this.client.failure(
      response,
      response.status === 409 ? 'there is no such directory' : undefined,
    )
  }
}
