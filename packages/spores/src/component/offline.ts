import { type OfflineContext, type OfflinePart, UsageError } from '@mycelium/component'
import { NotMemberError } from '@mycelium/identity'
import { unpackBackup } from '../backup.ts'
import { BackupDamagedError, NotKeeperError, SporesWireError } from '../errors.ts'
import { foundGroup, readOwnState, restoreGroup } from '../founding.ts'
import { newGeneration } from '../group.ts'
import type { CommandInput, CommandResult } from './commands.ts'
import { keepsState } from './known-keepers.ts'
import { primaryFolder } from './primary-folder.ts'
import type { STATE_COMMANDS } from './commands.ts'

export const OFFLINE_STATE: OfflinePart<typeof STATE_COMMANDS> = {
  handlers: (context) => ({ 'kv.restore': (input) => kvRestore(context, input) }),
  // The only node that ever makes a group by itself, and only now.
  found: async ({ random, membership, paths }) => {
    await foundGroup({ random }, { folder: primaryFolder(paths.dataFolder), self: membership.node })
  },
}

/** Begins the state anew on this node: from a backup, or from what it has itself. */
async function kvRestore(
  { random, membership, paths }: OfflineContext,
  { backup }: CommandInput<'kv.restore'>,
): Promise<CommandResult<'kv.restore'>> {
  const { node, network } = membership.status()
  if (network === undefined) throw new NotMemberError()
  // Its daemon would never open what was restored.
  if (!keepsState(network.certificate.nodeType)) throw new NotKeeperError()
  const folder = primaryFolder(paths.dataFolder)
  const state =
    backup === undefined ? await readOwnState(folder) : stateOf(backup, { network: network.id })
  const generation = newGeneration(random, Date.now())
  try {
    const restored = await restoreGroup({ random }, { folder, self: node, state, generation })
    return { group: restored.group, revision: String(restored.revision) }
  } catch (cause) {
    if (backup === undefined || !(cause instanceof SporesWireError)) throw cause
    throw new BackupDamagedError(`its state cannot be read: ${cause.message}`, { cause })
  }
}

function stateOf(backup: string, { network }: { readonly network: string }): Uint8Array {
  const { head, state } = unpackBackup(Buffer.from(backup, 'base64'))
  if (head.network === network) return state
  throw new UsageError(`the backup is of another network: ${head.network}`)
}
