/**
 * The conversation of `task.map`. After the daemon's `{}`, the caller sends the bytes of the module
 * and of the files, then for each input `{ sizeBytes }` and its bytes, and last `{}`. For each
 * input, in any order, the daemon sends a `MappedInput`, and the bytes of its output and files.
 */
import { createReadStream } from 'node:fs'
import { type Conversation, type HandlerOptions, UsageError } from '@mycelium/component'
import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import { Serial } from '@mycelium/interface/serial'
import * as z from 'zod'
import type { HeldBlob } from '../../by-hash/blob-store.ts'
import { blobSize, type CommandInput } from '../commands.ts'
import { mapInputs } from '../map-inputs.ts'
import type { SubmitterParts } from '../submitter.ts'

const MESSAGE_BYTES = 2 ** 20
const announcement = z.object({ sizeBytes: blobSize.optional() })

/** Runs a module for each input that the caller sends. It reads ahead only while there is room. */
export async function mapTasks(
  { blobs, submitter }: SubmitterParts,
  {
    namespace = DEFAULT_NAMESPACE,
    moduleBytes,
    files: listed,
    ...settings
  }: CommandInput<'task.map'>,
  { conversation, signal }: Required<HandlerOptions>,
): Promise<Record<never, never>> {
  const receive = (sizeBytes: number) => blobs.put(namespace, bytesFrom(conversation, sizeBytes))
  await using held = new AsyncDisposableStack()
  await conversation.send({})
  const module = held.use(await receive(moduleBytes))
  const files = []
  for (const { path, sizeBytes } of listed)
    files.push({ ...held.use(await receive(sizeBytes)), path })
  async function* inputs(): AsyncGenerator<HeldBlob> {
    for (;;) {
      const { data } = announcement.safeParse(await conversation.receive())
      if (data === undefined) throw new UsageError('an input must be announced by its sizeBytes')
      if (data.sizeBytes === undefined) return
      yield await receive(data.sizeBytes)
    }
  }
  const request = { namespace, settings, module, files }
  const sending = new Serial()
  await mapInputs({ submitter, request, signal }, inputs(), (mapped, outputs) =>
    sending.run(async () => {
      await conversation.send(mapped)
      for (const { file } of outputs) {
        for await (const chunk of createReadStream(file, { highWaterMark: MESSAGE_BYTES }))
          await conversation.send(chunk as Buffer)
      }
    }),
  )
  return {}
}

async function* bytesFrom(
  conversation: Conversation,
  sizeBytes: number,
): AsyncGenerator<Uint8Array> {
  for (let left = sizeBytes; left > 0;) {
    const chunk = await conversation.receive()
    if (!(chunk instanceof Uint8Array) || chunk.length > left)
      throw new UsageError(`${left} more bytes were announced`)
    left -= chunk.length
    yield chunk
  }
}
