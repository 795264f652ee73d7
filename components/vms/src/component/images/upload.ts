/**
 * Carries the files of an import from a remote caller to the node. When the node is ready, the
 * caller sends `{ path }` and then the bytes of each file, and at last `{}`. For the format
 * `disk`, which older nodes refuse, `{ zeros }` stands for a run of zeros.
 */
import { createReadStream } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { type Conversation, isRemote, type Paths, UsageError } from '@mycelium/component'
import { converse } from '@mycelium/component/conversation'
import { makeFolders } from '@mycelium/disk'
import { readSparse, type SparseChunks, writeSparse } from '@mycelium/images'
import * as z from 'zod'
import { PIPED_BYTES_MAX } from './incoming.ts'
import { type CommandOptions, type CommandResult, execute } from '../commands.ts'
import { incomingFolder } from '../folders.ts'

/** The most files of one upload. An image has a few for each layer. */
const FILES_MAX = 4_096

/** No segment of a path begins with a dot, so it cannot leave its directory. */
const header = z.object({
  path: z
    .string()
    .max(1_024)
    .regex(/^\w[\w.-]*(?:\/\w[\w.-]*)*$/)
    .optional(),
})

const hole = z.object({
  zeros: z
    .int()
    .min(1)
    .max(2 ** 46),
})
const CHUNK_BYTES = 65_536

/** Imports files of this machine's incoming directory, and sends them if the node is remote. */
export async function importIncoming(
  input: CommandOptions<'image.import'>,
  { paths, signal }: { readonly paths: Paths; readonly signal: AbortSignal },
): Promise<CommandResult<'image.import'>> {
  if (!isRemote(paths.socket)) return await execute('image.import', input, { paths, signal })
  const result = await converse(
    paths.socket,
    { name: 'image.upload', input },
    {
      signal,
      onMessage: (_, caller) =>
        caller.beside(sendFiles(caller, incomingFolder(paths.dataFolder), input)),
    },
  )
  // SAFETY: the daemon's result follows the command's specification.
  return result as CommandResult<'image.upload'>
}

async function sendFiles(
  peer: Pick<Conversation, 'send'>,
  folder: string,
  input: CommandOptions<'image.import'>,
): Promise<void> {
  const paths = [input.file, input.initrdFile].filter((name) => name !== undefined)
  for (const path of paths) {
    const file = join(folder, path)
    if ((await stat(file)).isDirectory()) {
      const inner = (await readdir(file)).filter((name) => !name.startsWith('.'))
      paths.push(...inner.map((name) => `${path}/${name}`))
      continue
    }
    await peer.send({ path })
    const chunks: SparseChunks =
      input.format === 'disk'
        ? readSparse(file, { chunkBytes: CHUNK_BYTES })
        : createReadStream(file)
    for await (const chunk of chunks)
      await peer.send(typeof chunk === 'number' ? { zeros: chunk } : chunk)
  }
  await peer.send({})
}

/**
 * Writes the files that a caller sends. Rejects with `ERR_NODE_USAGE` at a wrong path or a limit.
 * @param roots - the local path for each name with which the caller's paths may begin
 */
export async function receiveFiles(
  peer: Conversation,
  roots: ReadonlyMap<string | undefined, string>,
): Promise<void> {
  await peer.send({})
  let message = await peer.receive()
  let bytes = 0
  async function* content(): SparseChunks {
    for (;;) {
      message = await peer.receive()
      if (!(message instanceof Uint8Array)) {
        const { data } = hole.safeParse(message)
        if (!data) return
        yield data.zeros
        continue
      }
      bytes += message.byteLength
      if (bytes > PIPED_BYTES_MAX)
        throw new UsageError(`an upload has at most ${PIPED_BYTES_MAX} bytes`)
      yield message
    }
  }
  for (let files = 1; ; files++) {
    const { data } = header.safeParse(message)
    if (data && data.path === undefined) return
    const [first = '', ...rest] = data?.path?.split('/') ?? []
    const root = roots.get(first)
    if (root === undefined) throw new UsageError('a file of the upload has an invalid path')
    if (files > FILES_MAX) throw new UsageError(`an upload has at most ${FILES_MAX} files`)
    const path = join(root, ...rest)
    await makeFolders(dirname(path))
    await writeSparse(path, content())
  }
}
