/** Backs up and restores a running store. The file's format is that of `backup.ts`. */
import { readFile, stat } from 'node:fs/promises'
import { createWholeFile, writeAll } from '@mycelium/disk'
import type { AbortOptions, Clock, NodeId, Revision } from '@mycelium/interface'
import { ABORT_OPTIONS, checkOptions, checkType } from '@mycelium/interface/arguments'
import { Serial } from '@mycelium/interface/serial'
import { createSystemRandom, unlessAborted } from '@mycelium/interface/system'
import { packBackup, splitBackup } from '../group/backup.ts'
import { BackupDamagedError, NotKeeperError, SporesWireError } from '../errors.ts'
import { readOwnState, restoreGroup } from '../group/founding.ts'
import { newGeneration } from '../group/group.ts'
import type { ServingPrimary } from '../primary/primary.ts'
import type { Roster } from './roster.ts'
import type { BackupCalls } from './store-types.ts'

/** Stands in a backup's header where a daemon puts the id of its network. */
const NETWORK = 'store'
/** The most that `readFile` reads. It is almost twice the largest quota. */
const FILE_BYTES_MAX = 2 ** 31 - 1

export interface BackupDeps {
  readonly clock: Clock
  readonly self: NodeId
  readonly primary: Pick<ServingPrimary, 'capture' | 'local' | 'status'>
  readonly roster: Pick<Roster, 'settled'>
  /** An older member would not tell when it has followed, and may not understand the state. */
  readonly refuseOlder: () => Promise<void>
  /** Resolves when this member has a directory for a replica, or has given up. */
  readonly joining: Promise<void>
  /** Adds the end of the store to a caller's signal. */
  readonly signalOf: (options: AbortOptions | undefined) => AbortSignal
}

export function createBackupCalls(deps: BackupDeps): BackupCalls {
  // Two writers of one path would share its temporary file.
  const backups = new Serial()
  return {
    backup: async (path, options) => {
      checkType('path', path, 'string')
      checkOptions('backup', options, ABORT_OPTIONS)
      const signal = deps.signalOf(options)
      const written = backups.run(() => writeBackup(deps, path, signal))
      return await unlessAborted(written, signal)
    },
    restore: async (path, options) => {
      checkType('path', path, 'string')
      checkOptions('restore', options, ABORT_OPTIONS)
      const state = await readBackup(path)
      return await restart(deps, () => state, options).catch((cause: unknown) => {
        if (!(cause instanceof SporesWireError)) throw cause
        throw new BackupDamagedError(`its state cannot be read: ${cause.message}`, { cause })
      })
    },
    recover: async (options) => {
      checkOptions('recover', options, ABORT_OPTIONS)
      return await restart(deps, readOwnState, options)
    },
  }
}

async function writeBackup(
  { clock, primary }: BackupDeps,
  path: string,
  signal: AbortSignal,
): Promise<Revision> {
  signal.throwIfAborted()
  const { error } = primary.status()
  if (error !== undefined) throw error
  const state = await primary.capture()
  const { view } = primary.status()
  if (view === undefined) throw new NotKeeperError()
  const { group, revision } = view
  const at = Math.floor(clock.unixMs())
  const parts = packBackup({ network: NETWORK, group, revision: String(revision), at }, state)
  const file = await createWholeFile(path, async (handle) => {
    let position = 0
    for (const part of parts) {
      signal.throwIfAborted()
      await writeAll(handle, part, position)
      position += part.length
    }
  })
  await file.close()
  return revision
}

async function readBackup(path: string): Promise<Uint8Array> {
  const { size } = await stat(path)
  if (size > FILE_BYTES_MAX) throw new BackupDamagedError('it is too long to be a backup')
  const { head, state } = splitBackup(await readFile(path))
  if (head.network === NETWORK) return state
  throw new BackupDamagedError(`it is of the network ${head.network}, and not of a store`)
}

/** Starts a new group on this member, and waits until the running members have left the old one. */
async function restart(
  { clock, self, primary, roster, refuseOlder, joining, signalOf }: BackupDeps,
  stateOf: (folder: string) => Uint8Array | Promise<Uint8Array>,
  options: AbortOptions | undefined,
): Promise<Revision> {
  const signal = signalOf(options)
  await unlessAborted(joining.then(refuseOlder), signal)
  const { revision } = await primary.local.whileClosed(async (folder) => {
    signal.throwIfAborted()
    const generation = newGeneration(createSystemRandom(), clock.unixMs())
    return await restoreGroup({}, { folder, self, state: await stateOf(folder), generation })
  })
  await roster.settled({ voters: 1, signal })
  return revision
}
