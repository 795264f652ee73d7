/**
 * Compares a guest that writes all over 512 MiB in QEMU's own memory with transparent huge pages
 * (as with `--survive disk`) against the same guest in shared memory, in alternating blocks.
 */
import { median, spread } from '@mycelium/test-support/statistics'
import { boot, type Guest, prepareGuestHost, startGuest, ticksOf } from './kit/guest.ts'

const LOAD = { memoryMebibytes: 512, pagesPerTick: 100_000, tickMs: 1 } as const
const MEMORY_BYTES = 640 * 2 ** 20
const BLOCKS = 9
const TICKS_PER_BLOCK = 5

/** Runs the paused guest for one block, and returns the milliseconds of a tick. */
async function timeBlock({ qemu }: Guest): Promise<number> {
  const first = ticksOf(qemu, 1)
  await qemu.cont()
  await first
  const startedAt = performance.now()
  await ticksOf(qemu, TICKS_PER_BLOCK)
  const tickMs = (performance.now() - startedAt) / TICKS_PER_BLOCK
  await qemu.stopAndSaveState().state
  return tickMs
}

export async function bench(): Promise<readonly object[]> {
  const host = await prepareGuestHost()
  const init = { role: 'run', memoryBytes: MEMORY_BYTES, load: LOAD } as const
  await using huge = await startGuest(host, { ...init, isMemoryPrivate: true })
  await using shared = await startGuest(host, init)
  for (const guest of [huge, shared]) {
    await boot(guest, 1)
    await guest.qemu.stopAndSaveState().state
  }
  const [ours, peer]: [number[], number[]] = [[], []]
  for (let block = 0; block < BLOCKS; block++) {
    ours.push(await timeBlock(huge))
    peer.push(await timeBlock(shared))
  }
  return [
    {
      name: `${LOAD.pagesPerTick} random page writes in private memory (${host.accelerator})`,
      unit: 'ms',
      samples: BLOCKS,
      ours: median(ours),
      oursSpread: spread(ours),
      peerName: 'the same in shared memory',
      peer: median(peer),
    },
  ]
}
