/** A backup store as the target of an export. */
import { resolve } from 'node:path'
import {
  type ActorOptions,
  directoriesOf,
  ForbiddenError,
  type InputOf,
  UsageError,
} from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { Commands } from '../commands.ts'
import type { Context } from '../context.ts'
import type { Target } from '../targets/target.ts'
import { BACKUPS } from './commands.ts'
import { directoryOf, findStore, type StoreName, type StoreTarget } from './hosted-stores.ts'

/** Prepares the directory of a store, and returns its record. An existing one stays where it is. */
export async function resolveStore(
  context: Context,
  { bridge, as: name = BACKUPS, sizeMebibytes, ...wanted }: InputOf<Commands['bridge.export']>,
  options: AbortOptions & ActorOptions,
): Promise<StoreTarget> {
  const { store, stores, membership } = context
  if (sizeMebibytes === undefined)
    throw new UsageError('give the most space that the other side may use, as --size 50G')
  if (wanted.folder !== undefined && options.actor)
    throw new ForbiddenError('--dir works only on the local socket: run it on a node')
  const former = findStore(store.bridges, { bridge, name })
  const node = (wanted.node ?? former?.node ?? membership.node) as NodeId
  const kept = former?.node === node ? former : undefined
  const folder = wanted.folder === undefined ? kept?.folder : resolve(wanted.folder)
  if (wanted.folder !== undefined && node === membership.node)
    await directoriesOf(context).choose(
      directoryOf({ bridge, name }, resolve(wanted.folder)),
      options,
    )
  // A change of the size must not make a new store in the place of an unmounted disk.
  if (kept === undefined || wanted.folder !== undefined || wanted.node !== undefined)
    await stores.ask(node, { type: 'create', bridge, name, folder }, options)
  const { deletableUntil } = (kept?.folder === folder && kept) || {}
  return { type: BACKUPS, node, folder, sizeBytes: sizeMebibytes * 2 ** 20, deletableUntil }
}

export function storeTarget({ stores }: Context, named: StoreName, target: StoreTarget): Target {
  const node = target.node as NodeId
  return {
    type: BACKUPS,
    connect: ({ signal }) => stores.connect(node, named, { signal }),
    check: async (signal) => void (await stores.ask(node, { type: 'check', ...named }, { signal })),
  }
}
