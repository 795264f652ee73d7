/**
 * Writes and reads archives as streams. The manifest determines every header, so the reader needs
 * no general tar parser, and `tar` can never show other files than those that are verified.
 */
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { paxHeader, TAR_END_BYTES, tarPadding, ustarHeader } from '@mycelium/interface/tar'
import { UsageError } from '../errors.ts'
import {
  type ArchiveFile,
  type ArchiveHead,
  HEAD_BYTES_MAX,
  MANIFEST_FILE,
  parseHead,
  SIGNATURES_FILE,
} from './manifest.ts'

const HEADER_BYTES = 512
/** Where a ustar header has the size, as octal digits. */
const SIZE_FIELD = [124, 135] as const

/** An archive whose head has been read. Dispose of it to close its source. */
export interface Archive extends AsyncDisposable {
  readonly head: ArchiveHead
  /**
   * Yields the content of the next file of the manifest. It throws `UsageError` after the last
   * piece if the hash is wrong, so no piece may be used before the end.
   */
  read(file: ArchiveFile): AsyncIterable<Uint8Array>
}

const headerOfText = (path: string, size: number): Uint8Array =>
  ustarHeader({ path, mode: 0o644, size })
const headerOfFile = ({ path, bytes, isExecutable }: ArchiveFile): Uint8Array =>
  paxHeader({ path, mode: isExecutable ? 0o755 : 0o644, size: bytes })

/** Yields the archive of a head whose files are in a directory, in pieces of at most 64 KiB. */
export async function* archiveOf(head: ArchiveHead, folder: string): AsyncGenerator<Uint8Array> {
  const texts = { [MANIFEST_FILE]: head.text, [SIGNATURES_FILE]: JSON.stringify(head.signatures) }
  for (const [path, text] of Object.entries(texts)) {
    const bytes = Buffer.from(text)
    const entry = Buffer.concat([headerOfText(path, bytes.length), bytes, tarPadding(bytes.length)])
    for (let at = 0; at < entry.length; at += 2 ** 16) yield entry.subarray(at, at + 2 ** 16)
  }
  let padding: Uint8Array = new Uint8Array()
  for (const file of head.manifest.files) {
    yield Buffer.concat([padding, headerOfFile(file)])
    yield* createReadStream(join(folder, file.path)) as AsyncIterable<Buffer>
    padding = tarPadding(file.bytes)
  }
  yield Buffer.concat([padding, new Uint8Array(TAR_END_BYTES)])
}

/** Reads the head of an archive. Rejects with `ERR_NODE_USAGE` if it is none, or is damaged. */
export async function readArchive(source: AsyncIterable<Uint8Array>): Promise<Archive> {
  const pieces = source[Symbol.asyncIterator]()
  const close = async (): Promise<void> => void (await pieces.return?.())
  const reader = new Reader(pieces)
  try {
    const head = parseHead(await reader.text(MANIFEST_FILE), await reader.text(SIGNATURES_FILE))
    return { head, read: (file) => reader.file(file), [Symbol.asyncDispose]: close }
  } catch (error) {
    await close()
    throw error
  }
}

class Reader {
  readonly #pieces: AsyncIterator<Uint8Array>
  #rest: Uint8Array = new Uint8Array()

  constructor(pieces: AsyncIterator<Uint8Array>) {
    this.#pieces = pieces
  }

  async text(path: string): Promise<string> {
    const header = await this.#whole(HEADER_BYTES)
    const size = Number.parseInt(header.toString('latin1', ...SIZE_FIELD), 8)
    if (!(size >= 0 && size <= HEAD_BYTES_MAX) || !header.equals(headerOfText(path, size)))
      throw new UsageError('it is not a signed archive, or has been compressed or repacked')
    const text = (await this.#whole(size)).toString()
    await this.#whole(tarPadding(size).length)
    return text
  }

  async *file(file: ArchiveFile): AsyncGenerator<Uint8Array> {
    const damage = (): Error => new UsageError(`its file ${file.path} differs from the manifest`)
    const header = headerOfFile(file)
    if (!(await this.#whole(header.length)).equals(header)) throw damage()
    const hash = createHash('sha256')
    for await (const piece of this.#take(file.bytes)) {
      hash.update(piece)
      yield piece
    }
    const padding = tarPadding(file.bytes)
    const isPadded = (await this.#whole(padding.length)).equals(padding)
    if (!isPadded || hash.digest('hex') !== file.sha256) throw damage()
  }

  async #whole(bytes: number): Promise<Buffer> {
    return await buffer(this.#take(bytes))
  }

  async *#take(bytes: number): AsyncGenerator<Uint8Array> {
    for (let left = bytes; left > 0;) {
      if (this.#rest.length === 0) {
        const next = await this.#pieces.next()
        if (next.done === true) throw new UsageError('it is incomplete, or not a signed archive')
        this.#rest = next.value
      }
      const piece = this.#rest.subarray(0, left)
      this.#rest = this.#rest.subarray(piece.length)
      left -= piece.length
      yield piece
    }
  }
}
