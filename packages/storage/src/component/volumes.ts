/** What other components can do with volumes. */
import type { OptionsOf } from '@mycelium/component'
import type { AbortOptions, FencingLease } from '@mycelium/interface'
import type { ReplicatedVolume } from '../replicated-volume.ts'
import type { OpenOptions, VolumeAttachment } from '../volume-engine.ts'
import type { VOLUME_COMMANDS, VolumeView } from './commands.ts'

export type NewVolume = OptionsOf<(typeof VOLUME_COMMANDS)['volume.create']> & {
  /** As `VM web`. Commands neither delete nor mount such a volume. */
  readonly belongsTo?: string
}

/** Lists replace those from before. `on` counts for new copies, and moves none. */
export type VolumeChange = Pick<NewVolume, 'copies' | 'on' | 'allow'>

export interface AttachOptions extends Omit<OpenOptions, 'key'> {
  /** So long after this node died, another can have the volume. @default 10_000 */
  readonly ttlMs?: number
  /** For a living user on another node, and for a copy in sync. @default false */
  readonly wait?: boolean
}

/** Disposing closes it and releases the lease. It does so itself when the lease is lost. */
export interface UsedVolume extends VolumeAttachment<ReplicatedVolume> {
  readonly lease: FencingLease
}

/**
 * Only full nodes create, change and remove. Rejects `ERR_STORAGE_NOT_FOUND`, `ERR_STORAGE_EXISTS`,
 * `ERR_NODE_CONFLICT` while a volume is in use, and as the engine does.
 */
export interface Volumes {
  create(volume: NewVolume, options?: AbortOptions): Promise<VolumeView>
  show(name: string, options?: AbortOptions): Promise<VolumeView>
  change(name: string, change: VolumeChange, options?: AbortOptions): Promise<void>
  remove(name: string, options?: AbortOptions): Promise<void>
  /** Waits for the lease of a dead holder. Whoever only tends the volume gives way. */
  attach(name: string, options?: AttachOptions): Promise<UsedVolume>
}

/** Comes with `needs: ['volumes']`. */
export interface VolumesOfNode {
  readonly volumes: Volumes
}
