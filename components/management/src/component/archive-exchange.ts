/** Spreads signed archives between members. */
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import {
  isReachable,
  type Links,
  type NodeContext,
  NotReadyError,
  type Offer,
  type SharedState,
  type WithProgram,
} from '@mycelium/component'
import { PeerChannel } from '@mycelium/component/peers'
import {
  type ArchiveHead,
  checkSignatures,
  openFolder,
  readArchive,
  unpack,
} from '@mycelium/component/signed'
import type { AbortOptions, BulkChannel, NodeId } from '@mycelium/interface'
import { signalOnly } from '@mycelium/interface/arguments'
import { Serial } from '@mycelium/interface/serial'
import { Alarm } from '@mycelium/interface/system'

export type ArchiveExchangeDeps = NodeContext & Links & WithProgram & Pick<SharedState, 'directory'>

export interface ArchiveExchangeInit {
  /** The kind of archives that it takes. */
  readonly kind: ArchiveHead['manifest']['kind']
  /** The directory in which each archive is unpacked under its id. */
  readonly folder: string
}

const ID = /^[0-9a-f]{64}$/
/** The number of members that this node sends to at once. Others ask again. */
const SENDING_MAX = 4
/** A transfer is given up when its peer has sent or taken nothing for this long. */
const SILENCE_MS_MAX = 60_000

const serviceOf = (kind: ArchiveExchangeInit['kind']): string => `mycelium-${kind}-archives`

export function archiveChannelsOf(kind: ArchiveExchangeInit['kind']): PeerChannel {
  return new PeerChannel({
    name: `${serviceOf(kind)}/`,
    summary: `fetch the signed archive of a ${kind}`,
    callers: 'members',
    channelsMax: SENDING_MAX,
  })
}

/** Keeps unpacked archives in a directory, offers them to members, and fetches missing ones. */
export class ArchiveExchange {
  readonly #deps: ArchiveExchangeDeps
  readonly #init: ArchiveExchangeInit
  readonly #service: string
  /** The changes of the directory. */
  readonly #changes = new Serial()
  #ids: readonly string[] = []

  constructor(deps: ArchiveExchangeDeps, init: ArchiveExchangeInit) {
    this.#deps = deps
    this.#init = init
    this.#service = serviceOf(init.kind)
  }

  /** The ids of the archives that are here. Their files may have been damaged since they came. */
  get ids(): readonly string[] {
    return this.#ids
  }

  folderOf(id: string): string {
    return join(this.#init.folder, id)
  }

  offers(): readonly Offer[] {
    return this.#ids.length === 0 ? [] : [{ service: this.#service, details: { ids: this.#ids } }]
  }

  /** Lists the directory, and removes what a killed daemon was unpacking. Call it first. */
  async open(): Promise<void> {
    const names = await readdir(this.#init.folder).catch(() => [])
    for (const name of names.filter((one) => /^[0-9a-f]{64}\./.test(one))) await this.remove(name)
    this.#ids = names.filter((name) => ID.test(name))
  }

  /** Sends archives to the members that ask, until the signal aborts. It never rejects. */
  async serve(signal: AbortSignal): Promise<void> {
    await archiveChannelsOf(this.#init.kind).serve(this.#deps, (one) => this.#send(one), signal)
  }

  /**
   * Verifies an archive and keeps it. No file is written before the signatures have passed.
   *
   * @param accept - throws to refuse an archive that is signed
   */
  async add(
    source: AsyncIterable<Uint8Array>,
    accept: (head: ArchiveHead) => Promise<void> | void,
  ): Promise<ArchiveHead> {
    await using archive = await readArchive(source)
    const { head } = archive
    const { kind } = this.#init
    if (head.manifest.kind !== kind)
      throw new NotReadyError(`it is a ${head.manifest.kind}, not a ${kind}`)
    checkSignatures(head, await this.#deps.program.trusted())
    await accept(head)
    await this.#changes.run(() => unpack(archive, this.folderOf(head.id)))
    this.#ids = [...new Set([...this.#ids, head.id])]
    return head
  }

  /** Fetches an archive from any member that has it. Rejects with the last failure. */
  async fetch(id: string, options: AbortOptions): Promise<ArchiveHead> {
    const { directory, membership, random } = this.#deps
    const holders = directory
      .offersOf(this.#service)
      .filter(({ node, details }) => node !== membership.node && details?.['ids']?.includes(id))
      .filter(({ node }) => isReachable(this.#deps, node))
      .map(({ node }) => ({ node, rank: random.bytes(1)[0] ?? 0 }))
      .sort((one, other) => one.rank - other.rank)
    let failure: unknown = new NotReadyError('no reachable member has it', {
      fix: 'give its file to a full node again',
    })
    for (const { node } of holders) {
      try {
        return await this.#fetchFrom(node, id, options)
      } catch (error) {
        options.signal?.throwIfAborted()
        failure = error
      }
    }
    throw failure
  }

  async remove(id: string): Promise<void> {
    this.#ids = this.#ids.filter((one) => one !== id)
    await this.#changes.run(() => rm(this.folderOf(id), { recursive: true, force: true }))
  }

  async #send(channel: BulkChannel): Promise<void> {
    const id = channel.purpose.slice(`${this.#service}/`.length)
    if (!this.#ids.includes(id)) throw new NotReadyError('it cannot send the archive now')
    const { bytes } = await openFolder(this.folderOf(id))
    using watch = this.#watch(channel)
    await channel.sink(watch.pass(bytes))
    await channel.close()
  }

  async #fetchFrom(node: NodeId, id: string, options: AbortOptions): Promise<ArchiveHead> {
    const channel = await this.#deps.channels.open(
      node,
      `${this.#service}/${id}`,
      signalOnly(options),
    )
    using watch = this.#watch(channel, options.signal)
    return await this.add(watch.pass(channel.source), (head) => {
      if (head.id !== id) throw new NotReadyError(`${node} has sent another archive`)
    })
  }

  /** Aborts a channel with the signal, when no piece passes for too long, and at the disposal. */
  #watch(channel: BulkChannel, signal?: AbortSignal) {
    const { clock } = this.#deps
    const end = (): void => channel.abort(new NotReadyError('the transfer has stopped'))
    const silence = new Alarm(end, clock)
    silence.set(clock.now() + SILENCE_MS_MAX)
    signal?.addEventListener('abort', end)
    return {
      async *pass(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
        for await (const piece of pieces) {
          silence.set(clock.now() + SILENCE_MS_MAX)
          yield piece
        }
      },
      [Symbol.dispose]: () => {
        silence[Symbol.dispose]()
        signal?.removeEventListener('abort', end)
        end()
      },
    }
  }
}
