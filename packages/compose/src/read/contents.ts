import { createHash } from 'node:crypto'
import { constants, open, readlink } from 'node:fs/promises'
import { advise } from '@mycelium/interface/errors'
import type { OpenContent, ProjectContent } from '../core/model/project-source.ts'
import { ProjectRefusedError } from '../errors.ts'

/** The local files that a source refers to by hash. No other file can be requested. */
export interface Contents {
  /**
   * Hashes a file and makes it available.
   * @param path - absolute, with symlinks resolved
   */
  readonly add: (path: string) => Promise<ProjectContent>
  /** Makes a text available that is not in a file. */
  readonly addText: (text: string) => ProjectContent
  readonly open: OpenContent
  /** Returns how many bytes `add` has read so far. */
  readonly hashedBytes: () => number
}

const CHUNK_BYTES = 65_536

export function createContents(signal: AbortSignal | undefined): Contents {
  const paths = new Map<string, string>()
  const texts = new Map<string, Uint8Array>()
  let hashedBytes = 0
  return {
    hashedBytes: () => hashedBytes,
    async add(path) {
      const hash = createHash('sha256')
      let size = 0
      for await (const chunk of chunksOf(path)) {
        signal?.throwIfAborted()
        hash.update(chunk)
        size += chunk.length
        hashedBytes += chunk.length
      }
      const sha256 = hash.digest('hex')
      paths.set(sha256, path)
      return { sha256, size }
    },
    addText(text) {
      const bytes = Buffer.from(text)
      const sha256 = createHash('sha256').update(bytes).digest('hex')
      texts.set(sha256, bytes)
      return { sha256, size: bytes.length }
    },
    async *open({ sha256 }) {
      const text = texts.get(sha256)
      if (text) return yield text
      const path = paths.get(sha256)
      if (path === undefined) throw new RangeError(`content must be of the project, got ${sha256}`)
      const hash = createHash('sha256')
      // Hold back the last chunk, so that a receiver that counts bytes never gets a whole wrong
      // file.
      let last: Uint8Array | undefined
      for await (const chunk of chunksOf(path)) {
        if (last) yield last
        hash.update(chunk)
        last = chunk
      }
      if (hash.digest('hex') !== sha256) throw changed(path)
      if (last) yield last
    },
  }
}

async function* chunksOf(path: string): AsyncGenerator<Uint8Array> {
  // Since it was listed, the file may have become a pipe, or one of its ancestors a symlink.
  await using file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK)
  const found = await file.stat()
  if (!found.isFile() || (await readlink(`/proc/self/fd/${file.fd}`)) !== path) throw changed(path)
  for (let left = found.size; left > 0;) {
    const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(Math.min(left, CHUNK_BYTES)))
    if (bytesRead === 0) return
    yield buffer.subarray(0, bytesRead)
    left -= bytesRead
  }
}

function changed(file: string): ProjectRefusedError {
  const said = advise('has changed meanwhile', 'stop what writes to it, and deploy again')
  return new ProjectRefusedError([{ file, severity: 'refusal', ...said }])
}
