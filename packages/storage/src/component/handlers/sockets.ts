import type { InputOf, NodeContext, ResultOf } from '@mycelium/component'
import type { AbortOptions, BlockVolume } from '@mycelium/interface'
import { PIECE_BYTES } from '../../constants.ts'
import { partsOf } from '../../core/messages.ts'
import type { VOLUME_COMMANDS } from '../commands.ts'
import type { Handlers } from './handlers.ts'
import type { PeerResponse } from '../peer-rpc.ts'
import type { UsedVolume } from '../volumes.ts'

type Attach = (typeof VOLUME_COMMANDS)['volume.attach']

/** The time in which the relay of a mount finds its successor, and that one attaches. */
const RENEW_MS_MAX = 60_000

/** The volumes that `volume.attach` serves on NBD sockets. */
export class Sockets {
  readonly #handlers: Handlers
  readonly #attached = new Map<string, UsedVolume>()
  /** For each attachment whose relay is of another release, until when it may still be replaced. */
  readonly #oldRelays = new WeakMap<UsedVolume, number>()
  readonly #node: Pick<NodeContext, 'clock' | 'version'>

  constructor(handlers: Handlers, node: Pick<NodeContext, 'clock' | 'version'>) {
    this.#handlers = handlers
    this.#node = node
  }

  /** The mounts whose background process is of another release. */
  get oldRelays(): PeerResponse<'old-relays'>['relays'] {
    return [...this.#attached].flatMap(([name, used]) => {
      const until = this.#oldRelays.get(used)
      return until === undefined ? [] : { name, isRenewing: this.#node.clock.now() < until }
    })
  }

  async attach(input: InputOf<Attach>, options: AbortOptions): Promise<ResultOf<Attach>> {
    const { name, resume, checkBlank, release, ...how } = input
    const { clock, version } = this.#node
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
    if (resume === undefined || release === version) this.#oldRelays.delete(used)
    // A relay that names no release cannot replace itself.
    else this.#oldRelays.set(used, release === undefined ? -Infinity : clock.now() + RENEW_MS_MAX)
    const { uri, continuity, volume } = used
    const { searchParams, pathname } = new URL(uri)
    const socket = searchParams.get('socket') ?? ''
    const result = {
      uri,
      socket,
      exportName: pathname.slice(1),
      continuity,
      sizeBytes: volume.sizeBytes,
      version,
    }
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
