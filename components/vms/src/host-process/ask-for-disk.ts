import { addAbortListener } from 'node:events'
import { type AttachedDisk, DiskError, type DiskRequest } from '@mycelium/endophyte'
import type { BulkChannelProvider, Clock } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { DAEMON } from '../host-protocol/host-wire.ts'
import { diskPurpose } from '../host-protocol/purposes.ts'
import {
  type VolumeResponse,
  volumeResponse,
  type VolumeRequest,
  encodeDiskMessage,
  receiveDiskMessage,
} from '../host-protocol/disk-wire.ts'

const RETRY_MS = 200
/**
 * How long a running guest waits for a daemon that is down or refuses, while another host could
 * boot it. If shorter, a daemon update would cost the guest its memory. If longer, a dead daemon
 * would stall it for longer.
 */
export const RESUME_MS_MAX = 60_000
/** The same limit for a guest that is not running yet and so has nothing to lose. */
export const BOOT_MS_MAX = 5_000
/**
 * A daemon that has neither run nor waited for a CPU in this many seconds hangs. One that restarts
 * or is overloaded does not, so it gets the longer limit.
 */
export const HUNG_SECONDS = 10

export interface AskingDeps {
  readonly clock: Clock
  readonly near: Pick<BulkChannelProvider, 'open'>
  /** Returns true if a standby is ready to boot the guest. */
  readonly hasStandby: () => boolean
  /**
   * Returns how long the daemon has run and waited for a CPU, or 0 if there is no daemon. Without
   * it, the guest does not leave a daemon that hangs.
   */
  readonly daemonMs?: (() => number) | undefined
}

type AskedVolume = Pick<VolumeRequest, 'id' | 'ttlMs'> & { readonly vm: string }

/**
 * Asks the daemon, from a host process, to serve the VM's volume. Rejects with `ERR_ENDOPHYTE_DISK`
 * when it gives up.
 */
export async function askForDisk(
  deps: AskingDeps,
  volume: AskedVolume,
  request: DiskRequest,
): Promise<AttachedDisk> {
  const [answered, hung] = [new AbortController(), new AbortController()]
  if (request.resume !== undefined) void watchDaemon(deps, answered.signal, hung)
  const signal = AbortSignal.any([request.signal, hung.signal])
  try {
    return await askUntilLate(deps, volume, { ...request, signal })
  } finally {
    answered.abort()
  }
}

/** Aborts `hung` when the daemon hangs while a standby is ready. */
async function watchDaemon(
  { clock, hasStandby, daemonMs }: AskingDeps,
  signal: AbortSignal,
  hung: AbortController,
): Promise<void> {
  if (daemonMs === undefined) return
  // It counts samples, so that a pause of the whole machine does not count.
  for (let samples = 0, before = daemonMs(); samples < HUNG_SECONDS || !hasStandby();) {
    await pause(1_000, signal, clock)
    if (signal.aborted) return
    const now = daemonMs()
    samples = now > 0 && now === before ? samples + 1 : 0
    before = now
  }
  hung.abort(new DiskError('the daemon that serves its volume hangs'))
}

async function askUntilLate(
  { clock, near, hasStandby }: AskingDeps,
  { vm, ...known }: AskedVolume,
  { signal, ...request }: DiskRequest,
): Promise<AttachedDisk> {
  const isRunning = request.resume !== undefined
  const until = clock.now() + (isRunning ? RESUME_MS_MAX : BOOT_MS_MAX)
  for (;;) {
    signal.throwIfAborted()
    const answer = await askOnce(near, vm, { ...known, ...request }, signal).catch(
      (error: unknown) => ({
        why: `the daemon does not answer: ${String(error)}`,
        remedy: undefined,
        isFinal: false,
      }),
    )
    if (!('why' in answer)) return answer
    const isLate = clock.now() >= until && (!isRunning || hasStandby())
    if (answer.isFinal || isLate)
      throw new DiskError({ message: answer.why, remedy: answer.remedy })
    await pause(RETRY_MS, signal, clock)
  }
}

async function askOnce(
  near: AskingDeps['near'],
  vm: string,
  wish: VolumeRequest,
  signal: AbortSignal,
): Promise<AttachedDisk | Extract<VolumeResponse, { readonly type: 'refused' }>> {
  const channel = await near.open(DAEMON, diskPurpose(vm), { signal })
  const end = (): void => channel.abort(new Error('the disk is not wanted any more'))
  using _ = addAbortListener(signal, end)
  try {
    signal.throwIfAborted()
    await channel.send(encodeDiskMessage(wish))
    const { message, ended: lost } = await receiveDiskMessage(channel, volumeResponse)
    if (message.type === 'served') {
      return { ...message, lost, [Symbol.asyncDispose]: () => Promise.resolve(end()) }
    }
    end()
    return message
  } catch (error) {
    end()
    throw error
  }
}
