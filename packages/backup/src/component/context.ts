import {
  type ActorOptions,
  type Caller,
  type NodeCommands,
  type NodeContext,
  requireFullNode,
} from '@mycelium/component'
import type { ProjectsOfNode } from '@mycelium/compose/component'
import type { LAN_COMMANDS } from '@mycelium/lan'
import type { PrimaryState, STATE_COMMANDS } from '@mycelium/spores/component'
import type { VOLUME_COMMANDS, VolumesOfNode } from '@mycelium/storage/component'
import type { VM_COMMANDS, VmsOfNode } from '@mycelium/vms'
import type { BackupStore } from './store.ts'

type Below = NodeCommands &
  typeof STATE_COMMANDS &
  typeof VOLUME_COMMANDS &
  typeof VM_COMMANDS &
  typeof LAN_COMMANDS

export type BackupDeps = NodeContext & PrimaryState & VolumesOfNode & VmsOfNode & ProjectsOfNode

/** The dependencies that all parts of the component share. */
export interface Context extends Omit<BackupDeps, 'call'> {
  readonly store: BackupStore
  /** Aborts when the component stops. An aborted command cleans up until then. */
  readonly stopped: AbortSignal
  /** The boot images that each backup needs, for those that have been opened. */
  readonly imagesOfBackups: Map<string, readonly string[]>
  readonly call: Caller<Below>
}

/** A running command, or a run of the schedule. */
export interface Job extends ActorOptions {
  readonly signal: AbortSignal
  readonly onProgress: (line: string) => void
  /** True if nobody waits for it, so that it can wait for a target that is away. */
  readonly isUnattended?: boolean
}

/** @throws {NotReadyError} if this is not a full node */
export function checkFullNode(context: Pick<Context, 'membership' | 'isSelfRevoked'>): void {
  requireFullNode(context, 'manage snapshots and backups')
}
