import type { InputOf, ResultOf } from '@mycelium/component'
import type { AbortOptions, BlockVolume } from '@mycelium/interface'
import { PIECE_BYTES } from '../constants.ts'
import { partsOf } from '../core/messages.ts'
import type { VOLUME_COMMANDS } from './commands.ts'
import type { Handlers } from './handlers.ts'
import type { UsedVolume } from './volumes.ts'

type Attach = (typeof VOLUME_COMMANDS)['volume.attach']

/** The volumes that `volume.attach` serves on NBD sockets. */
export class Sockets {
  readonly #handlers: Handlers
  readonly #attached = new Map<string, UsedVolume>()

  constructor(handlers: Handlers) {
    this.#handlers = handlers
  }

  async attach(input: InputOf<Attach>, options: AbortOptions): Promise<ResultOf<Attach>> {
    const { name, resume, checkBlank, ...how } = input
    let used = this.#attached.get(name)
    if (used === undefined || used.continuity !== resume) {
      await this.#handlers.refuseOwned(name, options)
      used = await this.#handlers.attach(name, {
        ...how,
        ...options,
        ...(resume !== undefined && { resume }),
      })
      this.#attached.set(name, used)
      used.lease.lost.addEventListener('abort', () => {
        if (this.#attached.get(name) === used) this.#attached.delete(name)
      })
    }
    const { uri, continuity, volume } = used
    const socket = new URL(uri).searchParams.get('socket') ?? ''
    const result = { uri, socket, exportName: volume.id, continuity, sizeBytes: volume.sizeBytes }
    try {
      return checkBlank ? { ...result, isBlank: await isBlank(volume, options) } : result
    } catch (error) {
      await this.detach(name)
      throw error
    }
  }

  async detach(name: string): Promise<{ wasAttached: boolean }> {
    const used = this.#attached.get(name)
    this.#attached.delete(name)
    await used?.[Symbol.asyncDispose]()
    return { wasAttached: used !== undefined }
  }
}

async function isBlank(volume: BlockVolume, options: AbortOptions): Promise<boolean> {
  const zeroes = Buffer.alloc(PIECE_BYTES)
  const read = Buffer.alloc(PIECE_BYTES)
  for (let offset = 0; offset < volume.sizeBytes;) {
    for (const { kind, length } of await volume.extents(
      offset,
      volume.sizeBytes - offset,
      options,
    )) {
      for (const part of kind === 'data' ? partsOf({ offset, length }, PIECE_BYTES) : []) {
        await volume.read(part.offset, read.subarray(0, part.length), options)
        if (!read.equals(zeroes)) return false
      }
      offset += length
    }
  }
  return true
}
