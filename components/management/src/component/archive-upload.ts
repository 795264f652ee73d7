/** Carries a signed file from the command line to the daemon, whose sandbox may hide the file. */
import { open } from 'node:fs/promises'
import { type Conversation, type Paths, RemoteError, UsageError } from '@mycelium/component'
import { converse } from '@mycelium/component/conversation'
import { messageOf } from '@mycelium/interface/errors'

export interface UploadOptions {
  readonly paths: Pick<Paths, 'socket'>
  readonly signal: AbortSignal
  /** Gets the text of each message `{ progress }` of the daemon. */
  readonly onProgress?: (line: string) => void
}

/** Runs a streamed command that reads a file with {@link uploadIn}. Resolves to its result. */
export async function upload(
  path: string,
  command: { readonly name: string; readonly input: object },
  { paths, signal, onProgress }: UploadOptions,
): Promise<unknown> {
  await using file = await open(path).catch((cause: unknown) => {
    throw new UsageError(`the file cannot be read: ${messageOf(cause)}`, { cause })
  })
  if ((await file.stat()).isDirectory()) throw new UsageError(`${path} is a directory, not a file`)
  const pieces = file.createReadStream({ autoClose: false, highWaterMark: 2 ** 20 })
  try {
    return await converse(paths.socket, command, {
      signal,
      onMessage: (message, caller) => {
        const { progress } = message as { readonly progress?: string }
        if (progress !== undefined) return onProgress?.(progress)
        const send = async (): Promise<void> => {
          for await (const piece of pieces) await caller.send(piece as Buffer)
          await caller.send({})
        }
        caller.beside(send())
      },
    })
  } catch (error) {
    if (error instanceof RemoteError) error.message = `${path} is refused: ${error.message}`
    throw error
  } finally {
    pieces.destroy()
  }
}

/** Asks the caller for its file, and yields the pieces. */
export async function* uploadIn(conversation: Conversation): AsyncGenerator<Uint8Array> {
  await conversation.send({})
  for (let piece; (piece = await conversation.receive()) instanceof Uint8Array;) yield piece
}
