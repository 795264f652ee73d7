/** Changes addresses at random times, and checks when `peers.cbor` is written. */
import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Clock, NodeId } from '@mycelium/interface'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import { AddressStore } from '../src/component/gossip/store.ts'

export const name = 'address-store'

const INTERVAL_MS = 600_000
/** A network with fewer other nodes is small. It may write this many times without waiting. */
const [SMALL_NODES, EARLY_WRITES] = [32, 32]
const CHANGES = 200

export async function simulate(seed: number): Promise<SimulationResult> {
  const world = createWorld({ seed })
  const folder = mkdtempSync(join(tmpdir(), 'address-store-'))
  try {
    // Each write fails at this directory and logs one warning, by which the writes are counted.
    mkdirSync(join(folder, 'peers.cbor.new'))
    for (const nodeCount of [SMALL_NODES - 1, SMALL_NODES]) {
      await run(world, join(folder, 'peers.cbor'), nodeCount)
    }
  } finally {
    rmSync(folder, { recursive: true })
  }
  return world.result()
}

async function run({ clock, random }: World, path: string, nodeCount: number): Promise<void> {
  const [changedAt, writtenAt]: [number[], number[]] = [[], []]
  const watched: Clock = {
    now: () => clock.now(),
    unixMs: () => clock.unixMs(),
    schedule: (at, write) =>
      clock.schedule(at, () => {
        writtenAt.push(clock.now())
        write()
      }),
  }
  let writeCount = 0
  const logger = { log: () => void writeCount++ }
  const store = await AddressStore.open({ clock: watched, logger }, path)
  const move = (number: number): void => {
    const version = changedAt.push(clock.now())
    store.set({ node: `node-${number}` as NodeId, version, addresses: [`/${version}`] })
  }
  for (let number = 0; number < nodeCount; number++) move(number)
  for (let count = 0; count < CHANGES; count++) {
    clock.advanceSync(random.below(random.below(20) === 0 ? 2 * INTERVAL_MS : 60_000))
    move(random.below(nodeCount))
  }
  clock.advanceSync(INTERVAL_MS)
  move(0)
  await store[Symbol.asyncDispose]()

  assert.equal(writeCount, writtenAt.length + 1, 'the file is written by its timer and at the end')
  const early = writtenAt.filter(
    (at, index) => at - (writtenAt[index - 1] ?? -Infinity) < INTERVAL_MS,
  )
  const earlyMax = nodeCount < SMALL_NODES ? EARLY_WRITES : 0
  assert.ok(early.length <= earlyMax, `${early.length} writes came early with ${nodeCount} nodes`)
  for (const at of changedAt.slice(0, -1)) {
    const isWritten = writtenAt.some((one) => one >= at && one <= at + INTERVAL_MS)
    assert.ok(isWritten, `the change at ${at} ms was not written within 10 minutes`)
  }
}
