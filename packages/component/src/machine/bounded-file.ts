import { open } from 'node:fs/promises'
import { UsageError } from '../errors.ts'

export interface BoundedFile {
  /** The path, or `-` for standard input. */
  readonly file: string
  /** What the file holds, for error messages, such as `the value`. */
  readonly what: string
  readonly bytesMax: number
}

/**
 * Reads a whole file, up to `bytesMax`. The limit matters because a device may never end.
 *
 * @throws {UsageError} if the file cannot be read or is too long
 */
export async function readBounded({ file, what, bytesMax }: BoundedFile): Promise<Buffer> {
  const chunks: Buffer[] = []
  let length = 0
  try {
    await using handle = file === '-' ? undefined : await open(file)
    // A file that reports its size is rejected without being read.
    length = (await handle?.stat())?.size ?? 0
    if (length <= bytesMax) {
      length = 0
      const source = handle?.createReadStream({ autoClose: false }) ?? process.stdin
      for await (const chunk of source as AsyncIterable<Buffer>) {
        length += chunk.length
        if (length > bytesMax) break
        chunks.push(chunk)
      }
    }
  } catch (cause) {
    throw new UsageError(`${what} cannot be read from ${file}: ${(cause as Error).message}`, {
      cause,
    })
  }
  if (length > bytesMax) {
    throw new UsageError(`${what} may have at most ${bytesMax} bytes, but ${file} has more`)
  }
  return Buffer.concat(chunks)
}
