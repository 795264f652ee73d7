import type { BulkChannel } from '@mycelium/interface'
import { CHUNK_BYTES_MAX } from '@mycelium/ram'
import { Serial } from '@mycelium/interface/serial'
import { type DiskWrite, groupWrites, type SnapshotMark } from '../core/disk/disk-write.ts'
import type { DiskRead } from '../core/disk/known-blocks.ts'
import { DiskError } from '../errors.ts'
import type { PackedSender } from './packed-sender.ts'
import { SharedChannel } from './shared-channel.ts'
import type { StandbyRequests } from './standby-requests.ts'
import {
  blockOffsetsOf,
  decodeDiskMessage,
  type DiskMessage,
  encodeDiskMessage,
  HEAD_BYTES,
} from './wire.ts'

/** The guest's writes in one checkpoint, in order. */
export interface DiskEpoch {
  readonly epoch: number
  readonly writes: readonly DiskWrite[]
  readonly snapshots: readonly SnapshotMark[]
  readonly reads: readonly DiskRead[]
  /** True if the guest did not flush, so that no disk needs a sync for this checkpoint. */
  readonly isUnflushed: boolean
}

/** A standby whose disk follows this one, as the active host sees it. */
export class Follower {
  readonly channel: BulkChannel
  readonly shared: SharedChannel
  /** The send queue. A chunk that was read must be sent before the guest's later writes. */
  readonly queue: Serial = new Serial()
  /** It is set if the standby accepts packed messages. */
  packed: PackedSender | undefined
  /** True if the standby keeps the progress of its resync. */
  resumes = false
  /** It is set if the standby's disk can be compared after its resync. */
  requests: StandbyRequests | undefined
  /** True until its resync has read the last chunk. */
  isFilling = false
  /** How many of the next checkpoint's writes it was sent before the capture. */
  aheadCount = 0

  constructor(channel: BulkChannel, sizeBytes: number) {
    const take = async (bytes: Uint8Array): Promise<void> => {
      const message = decodeDiskMessage(bytes, sizeBytes)
      if (message.type === 'report' && this.packed) return this.packed.reported(message)
      if (this.requests?.answered(message)) return
      throw new DiskError('unexpected disk message from a standby after its resync')
    }
    this.channel = channel
    this.shared = new SharedChannel(channel, { take, mayDelayAcknowledgments: true })
  }

  /** Sends those of a checkpoint's writes that have not gone ahead. */
  sendRest(part: Omit<DiskEpoch, 'reads'>, blockBytes: number): Promise<void> {
    const messages = messagesOf(part, this.aheadCount, blockBytes)
    return this.queue.run(async () => {
      for (const message of messages) await sendTo(this, message)
    })
  }
}

/** Returns the messages for a checkpoint's writes after the first `done`, and its snapshots. */
function messagesOf(
  { epoch, writes, snapshots, isUnflushed }: Omit<DiskEpoch, 'reads'>,
  done: number,
  blockBytes: number,
): readonly DiskMessage[] {
  const messages: DiskMessage[] = []
  // A flush without writes still covers the earlier ones.
  if (writes.length === done && !isUnflushed) messages.push({ type: 'writes', epoch, writes: [] })
  const limits = { bytesMax: CHUNK_BYTES_MAX - HEAD_BYTES, blockBytes }
  for (const { name, writeCount } of [...snapshots, { name: '', writeCount: writes.length }]) {
    for (const group of groupWrites(writes.slice(done, (done = writeCount)), limits))
      messages.push({ type: 'writes', epoch, writes: group, isUnflushed })
    if (name !== '') messages.push({ type: 'snapshot', epoch, name })
  }
  return messages
}

/** Sends a part of a checkpoint. It is encoded only now, so that the link need not wait for all. */
async function sendTo({ channel, packed }: Follower, message: DiskMessage): Promise<void> {
  const blockOffsets = message.type === 'writes' ? blockOffsetsOf(message.writes) : []
  const bytes = encodeDiskMessage(message)
  // The channel need not copy the bytes, and the garbage collector need not find them.
  const onReleased = (): void => void (bytes.buffer as ArrayBuffer).transfer(0)
  if (packed?.packer) await packed.packer.send(bytes, { blockOffsets, onReleased })
  else await channel.send(bytes, { onReleased })
}
