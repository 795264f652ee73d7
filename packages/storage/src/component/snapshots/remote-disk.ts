/** A block volume in another process or on another node, over a `CallPipe`. */
import type { Call, CallMessage } from '@mycelium/component'
import { type AbortOptions, type BlockVolume, checkBlockRange } from '@mycelium/interface'
import * as z from 'zod'
import { BLOCK_BYTES } from '../../constants.ts'
import { partsOf } from '../../core/messages.ts'

/** The most bytes of one request, which every channel can carry. */
const PART_BYTES = 512 * 2 ** 10

const size = z.int().min(0)

/** A request of {@link createRemoteDisk}. */
export const diskRequest = z.discriminatedUnion('type', [
  z.object({ type: z.literal('read'), offset: size, length: size.max(PART_BYTES) }),
  z.object({ type: z.literal('write'), offset: size }),
  z.object({ type: z.enum(['zero', 'extents']), offset: size, length: size }),
  z.object({ type: z.literal('flush') }),
])
export type DiskRequest = z.output<typeof diskRequest>

const extents = z.array(z.object({ length: size, kind: z.enum(['data', 'zero', 'hole']) }))

export interface RemoteDiskInit extends Pick<BlockVolume, 'id' | 'sizeBytes' | 'writer'> {
  /** Sends a {@link diskRequest} to where {@link performDiskRequest} runs. */
  readonly call: Call
  readonly close?: () => void
}

/** Returns a volume that keeps its size, and passes on every other call. */
export function createRemoteDisk({ call, close, ...rest }: RemoteDiskInit): BlockVolume {
  const shape = { ...rest, blockBytes: BLOCK_BYTES }
  const ask = (value: DiskRequest, options?: AbortOptions, bytes?: Uint8Array) =>
    call({ value, ...(bytes && { bytes }) }, options?.signal && { signal: options.signal })
  const flush = async (options?: AbortOptions): Promise<void> =>
    void (await ask({ type: 'flush' }, options))
  const writeZeroes: BlockVolume['writeZeroes'] = async (offset, length, options) => {
    await ask({ type: 'zero', offset, length }, options)
    if (options?.fua === true) await flush(options)
  }
  return {
    ...{ ...shape, flush, writeZeroes, discard: writeZeroes },
    read: async (offset, target, options) => {
      checkBlockRange(shape, offset, target.length)
      for (const part of partsOf({ offset, length: target.length }, PART_BYTES)) {
        const { bytes } = await ask({ type: 'read', ...part }, options)
        if (bytes.length !== part.length) throw new RangeError(`${shape.id} sent a short read`)
        target.set(bytes, part.offset - offset)
      }
    },
    write: async (offset, source, options) => {
      const all = source instanceof Uint8Array ? source : Buffer.concat([...source])
      checkBlockRange(shape, offset, all.length)
      for (let at = 0; at < all.length; at += PART_BYTES)
        await ask(
          { type: 'write', offset: offset + at },
          options,
          all.subarray(at, at + PART_BYTES),
        )
      if (options?.fua === true) await flush(options)
    },
    extents: async (offset, length, options) =>
      extents.parse((await ask({ type: 'extents', offset, length }, options)).value),
    resize: () => Promise.reject(new RangeError(`${shape.id} keeps its size`)),
    [Symbol.asyncDispose]: async () => close?.(),
  }
}

/** Executes a request of {@link createRemoteDisk}. Rejects with the errors of the volume. */
export async function performDiskRequest(
  volume: BlockVolume,
  request: DiskRequest,
  { bytes, ...options }: AbortOptions & { readonly bytes: Uint8Array },
): Promise<CallMessage | void> {
  switch (request.type) {
    case 'read': {
      const target = new Uint8Array(request.length)
      await volume.read(request.offset, target, options)
      return { bytes: target }
    }
    case 'write':
      return await volume.write(request.offset, bytes, options)
    case 'zero':
      return await volume.writeZeroes(request.offset, request.length, options)
    case 'extents':
      return { value: await volume.extents(request.offset, request.length, options) }
    case 'flush':
      return await volume.flush(options)
  }
}
