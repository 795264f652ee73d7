/** What a member needs of the layer below. The simulation replaces the native parts with models. */
import { randomBytes } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import type { Clock, FencingEpoch } from '@mycelium/interface'
import type { RamPrimary } from '../primary-types.ts'
import { PrimaryReplicator } from '../primary.ts'
import type { Region } from '../region-types.ts'
import { makeRegion } from '../region.ts'
import type { RamStandby } from '../standby-types.ts'
import { StandbyReplica } from '../standby.ts'
import { INCARNATION_BYTES } from './constants.ts'

export type Sender = Pick<
  RamPrimary,
  'start' | 'stop' | 'attach' | 'detach' | 'standbys' | 'beginEpoch' | 'addEventListener'
>
export type Receiver = Pick<RamStandby, 'attach' | 'addEventListener'> & AsyncDisposable

export interface Replication {
  /** Returns the random name of a new process. */
  newIncarnation(): string
  createRegion(): Region
  createSender(region: Region, fencing: FencingEpoch): Sender
  /** @param applied - gets the image hash of each checkpoint, before that is acknowledged */
  createReceiver(region: Region, applied: (root: bigint) => void): Receiver
  /** Resolves when the event loop has handled pending I/O and timers. */
  nextTurn(): Promise<void>
}

/** Returns the real parts for one memory. */
export function nativeReplication(name: string, bytes: number, clock: Clock): Replication {
  return {
    newIncarnation: () => randomBytes(INCARNATION_BYTES).toString('hex'),
    createRegion: () => makeRegion({ bytes }),
    createSender: (region, fencing) =>
      new PrimaryReplicator({ region, clock }, { name, fencing, mayBlock: true }),
    createReceiver: (region, applied) =>
      new StandbyReplica(
        { region },
        { name, mayBlock: true, onApplied: ({ version }) => applied(version.root) },
      ),
    nextTurn: () => setImmediate(),
  }
}
