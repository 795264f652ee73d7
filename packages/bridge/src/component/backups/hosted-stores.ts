/** The backup stores on this node's disks. */
import { join } from 'node:path'
import type { Duplex } from 'node:stream'
import {
  directoriesOf,
  type NamedDirectory,
  type NodeContext,
  NotReadyError,
} from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { AppendOnlyStore } from '../../backups/append-only-store.ts'
import { createStoreFolder, ownerOf as ownerOfFolder } from '../../backups/layout.ts'
import { RestServer } from '../../backups/rest-server.ts'
import type { BridgeRecord, BridgeStore, ExportTarget } from '../store.ts'
import { streamPair } from '../stream-pair.ts'

export type StoreTarget = Extract<ExportTarget, { readonly type: 'backups' }>

/** Names the export of a store. */
export interface StoreName {
  readonly bridge: string
  readonly name: string
}

export interface StoreStatus {
  readonly folder: string
  readonly usedBytes: number
}

/** Returns the exports of all bridges that are backup stores. */
export function storesIn(
  bridges: readonly BridgeRecord[],
): (StoreName & { readonly target: StoreTarget })[] {
  return bridges.flatMap(({ name: bridge, exports }) =>
    exports.flatMap(({ name, target }) =>
      target.type === 'backups' ? { bridge, name, target } : [],
    ),
  )
}

export function findStore(
  bridges: readonly BridgeRecord[],
  { bridge, name }: StoreName,
): StoreTarget | undefined {
  return storesIn(bridges).find((one) => one.bridge === bridge && one.name === name)?.target
}

/** It follows from the names, so that a bridge which is made again finds its former store. */
const ownerOf = ({ bridge, name }: StoreName): string => `${bridge}/${name}`

/** Describes the directory of a store to the node's rule for directories. */
export function directoryOf(named: StoreName, path: string): NamedDirectory {
  const owner = ownerOf(named)
  const hasMarker = async (): Promise<boolean> => (await ownerOfFolder(path)) === owner
  return { path, purpose: `the store ${owner}`, hasMarker }
}

type Deps = NodeContext & { readonly store: BridgeStore }

export class HostedStores implements AsyncDisposable {
  readonly #deps: Deps
  /** A store stays open, because a second one for its directory would miss its uploads. */
  readonly #open = new Map<string, { store: AppendOnlyStore; server: RestServer; folder: string }>()

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /** Prepares a directory, before the store is exported. Rejects if it is refused, or fails. */
  async create(named: StoreName, folder: string | undefined, options: AbortOptions): Promise<void> {
    if (folder !== undefined)
      await directoriesOf(this.#deps).check(directoryOf(named, folder), options)
    await createStoreFolder(this.#folderOf(named, folder), ownerOf(named))
  }

  /** Rejects unless this node has the store, its directory is there, and its disk has room. */
  async check(named: StoreName, options: AbortOptions): Promise<void> {
    const { store, membership } = this.#deps
    // The first check may arrive before the record of the export.
    if (findStore(store.bridges, named)?.node !== membership.node) await store.read(options)
    const { store: hosted } = this.#of(named)
    await hosted.checkPresent()
    await hosted.checkRoom()
  }

  /** When it resolves, this node obeys the newest record of the store. */
  async status(named: StoreName, options: AbortOptions): Promise<StoreStatus> {
    await this.#deps.store.read(options)
    const { store, folder } = this.#of(named)
    await store.checkPresent()
    return { folder, usedBytes: (await store.usage()).usedBytes }
  }

  connect(named: StoreName): Duplex {
    const { server } = this.#of(named)
    const [near, far] = streamPair()
    server.serve(far)
    return near
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { server } of this.#open.values()) await server[Symbol.asyncDispose]()
  }

  #folderOf({ bridge, name }: StoreName, given: string | undefined): string {
    return given ?? join(this.#deps.folder, 'stores', bridge, name)
  }

  #of(named: StoreName): { store: AppendOnlyStore; server: RestServer; folder: string } {
    const deps = this.#deps
    const target = findStore(deps.store.bridges, named)
    if (target?.node !== deps.membership.node)
      throw new NotReadyError('that node does not have the store')
    const [folder, owner] = [this.#folderOf(named, target.folder), ownerOf(named)]
    let found = this.#open.get(`${owner}:${folder}`)
    if (found === undefined) {
      const policy = () => findStore(deps.store.bridges, named) ?? { sizeBytes: 0 }
      // Any full node can write the record, without having asked this node to create the store.
      const checkAllowed = (): Promise<void> =>
        directoriesOf(deps).check(directoryOf(named, folder), {})
      const init = { folder, owner, policy, ...(target.folder !== undefined && { checkAllowed }) }
      const store = new AppendOnlyStore(deps.clock, init)
      found = { store, server: new RestServer(deps, store), folder }
      this.#open.set(`${owner}:${folder}`, found)
    }
    return found
  }
}
