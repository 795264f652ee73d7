import { open } from 'node:fs/promises'
import { UsageError } from '../errors.ts'

export interface BoundedFile {
  /** `-`: standard input. */
  readonly file: string
  /** For people: what is read, as `the value`. */
  readonly what: string
  readonly bytesMax: number
}

/**
 * Reads all of a file, and no more of it than may be: a device has no end.
 *
 * @throws {UsageError} it cannot be read, or is longer
 */
export async function readBounded({ file, what, bytesMax }: BoundedFile): Promise<Buffer> {
  const chunks: Buffer[] = []
  let length = 0
  try {
    await using handle = file === '-' ? undefined : await open(file)
    // What has a length is not read to find out that it is too long.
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
    throw new UsageError(`${what} has at most ${bytesMax} bytes here, ${file} has more`)
  }
  return Buffer.concat(chunks)
}
