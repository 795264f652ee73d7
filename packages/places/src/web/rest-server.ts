/** A file store on a server of restic's REST protocol, which keeps only the files of restic. */
import { PlaceFullError, type PlaceFile } from '@mycelium/interface'
import { STORE_FILE_BYTES_MAX, TRIES_MAX } from '../constants.ts'
import type { FilePart } from '../types.ts'
import { type HttpRequest, type HttpResponse, isSuccess } from './http-client.ts'
import { contentOf, largeGet } from './large-files.ts'
import { WebFolder } from './web-folder.ts'

/** The text of a response that an error may quote: one short line without control characters. */
const REASON = /^[ -~]{1,300}$/

/** The protocol names a pack without the subdirectory that it has on a disk. */
const nameOf = (path: string): string => path.replace(/^data\/[0-9a-f]{2}\//, 'data/')

export class RestServer extends WebFolder {
  override async readLarge(
    path: string,
    part: FilePart | undefined,
    signal: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    const response = await this.#ask(largeGet(nameOf(path), part), signal)
    const content = contentOf(response, part)
    if (content === undefined && response.status !== 404) throw this.#failure(response)
    return content
  }

  override async writeAtomically({ path, data }: PlaceFile, signal: AbortSignal): Promise<void> {
    const response = await this.#ask({ method: 'POST', path: nameOf(path), body: data }, signal)
    if (!isSuccess(response)) throw this.#failure(response)
  }

  override async remove(path: string, signal: AbortSignal): Promise<void> {
    const response = await this.#ask({ method: 'DELETE', path: nameOf(path) }, signal)
    if (!isSuccess(response) && response.status !== 404) throw this.#failure(response)
  }

  override async list(folder: string, signal: AbortSignal): Promise<readonly string[]> {
    const request = { method: 'GET', path: `${folder}/`, bytesMax: STORE_FILE_BYTES_MAX }
    const response = await this.#ask(request, signal)
    if (response.status === 404) return []
    if (response.status !== 200) throw this.#failure(response)
    const names = parseJson(response.body.toString())
    if (Array.isArray(names) && names.every((name) => typeof name === 'string')) return names
    throw this.client.failure(response, 'its listing is no list of names')
  }

  /** Repeats a request whose response is cut off. Every request of the protocol allows that. */
  async #ask(request: HttpRequest, signal: AbortSignal, tries = TRIES_MAX): Promise<HttpResponse> {
    try {
      return await this.fetch(request, signal)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ECONNRESET' || tries === 1) throw error
      return await this.#ask(request, signal, tries - 1)
    }
  }

  #failure(response: HttpResponse): Error {
    const text = response.body.toString('latin1').trim()
    const reason = REASON.test(text) ? text : undefined
    const error = this.client.failure(response, reason)
    if (error instanceof PlaceFullError && reason !== undefined) error.message += `: ${reason}`
    return error
  }
}

/** Returns undefined for malformed text, because the parser's error would quote it. */
function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
