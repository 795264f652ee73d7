import { type OfflineContext, type OfflinePart, UsageError } from '@mycelium/component'
import { NotMemberError } from '@mycelium/identity'
import { unpackBackup } from '../../group/backup.ts'
import { importKeys, isUnused } from '../../core/state/import-keys.ts'
import { BackupDamagedError, NotKeeperError, SporesWireError } from '../../errors.ts'
import { foundGroup, readOwnState, restoreGroup } from '../../group/founding.ts'
import { newGeneration } from '../../group/group.ts'
import type { CommandInput, CommandResult, STATE_COMMANDS } from './commands.ts'
import { keepsState, primaryFolder } from './known-replicas.ts'

/** The part of the state component that runs without a daemon. */
export const OFFLINE_STATE: OfflinePart<typeof STATE_COMMANDS> = {
  handlers: (context) => ({
    'kv.restore': (input) => kvRestore(context, input),
    'kv.compare': (input) => kvCompare(context, input),
  }),
  // Bootstraps the Raft group. This is the only time that a node creates one unasked.
  found: async ({ random, membership, paths }) => {
    await foundGroup({ random }, { folder: primaryFolder(paths.dataFolder), self: membership.node })
  },
}

async function kvCompare(
  context: OfflineContext,
  { backup }: CommandInput<'kv.compare'>,
): Promise<CommandResult<'kv.compare'>> {
  const { state } =
    backup === undefined
      ? { state: await readOwnState(primaryFolder(context.paths.dataFolder)) }
      : unpackBackup(Buffer.from(backup, 'base64'))
  const { findNewerStates } = await import('./newer-states.ts')
  return await findNewerStates(context, state)
}

/** Starts a new group on this node, from a backup or from its own replica. */
async function kvRestore(
  { random, membership, paths }: OfflineContext,
  { backup }: CommandInput<'kv.restore'>,
): Promise<CommandResult<'kv.restore'>> {
  const { node, network } = membership.status()
  if (network === undefined) throw new NotMemberError()
  // A daemon of this node type would never open the restored state.
  if (!keepsState(network.certificate.nodeType)) throw new NotKeeperError()
  const folder = primaryFolder(paths.dataFolder)
  const generation = newGeneration(random, Date.now())
  try {
    const { state, imported } =
      backup === undefined
        ? { state: await readOwnState(folder) }
        : await stateOf(backup, { network: network.id, folder })
    const restored = await restoreGroup({ random }, { folder, self: node, state, generation })
    return {
      group: restored.group,
      revision: String(restored.revision),
      ...(imported && { imported }),
    }
  } catch (cause) {
    if (backup === undefined || !(cause instanceof SporesWireError)) throw cause
    throw new BackupDamagedError(`its state cannot be read: ${cause.message}`, { cause })
  }
}

/**
 * Returns the state to restore. From another network's backup it takes only the keys, and only into
 * an unused network.
 */
async function stateOf(
  backup: string,
  { network, folder }: { readonly network: string; readonly folder: string },
): Promise<{ readonly state: Uint8Array } & Pick<CommandResult<'kv.restore'>, 'imported'>> {
  const { head, state } = unpackBackup(Buffer.from(backup, 'base64'))
  if (head.network === network) return { state }
  const own = await readOwnState(folder)
  if (!isUnused(own)) {
    throw new UsageError(
      `the backup is of another network: ${head.network}, and this one is in use`,
      {
        remedy:
          'in an ' +
          'empty data directory, mycelium identity restore FILE with the identity of one of its ' +
          'full nodes, or mycelium init --name NAME if its keys and values are enough; ' +
          'then kv restore there',
      },
    )
  }
  const { state: merged, ...counts } = importKeys({ own, backup: state })
  return { state: Buffer.concat([...merged]), imported: { network: head.network, ...counts } }
}
