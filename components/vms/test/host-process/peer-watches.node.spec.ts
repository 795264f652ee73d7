import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import type { NodeId } from '@mycelium/interface'
import { createUnixChannels, type IdleKeepAliveRule } from '@mycelium/rhizomorph'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished, vi } from 'vitest'
import { UNWATCHED_IDLE_MS } from '../../src/host-protocol/channel-times.ts'
import { PeerWatches } from '../../src/host-process/peer-watches.ts'

const [SELF, PEER] = ['self', 'peer'] as NodeId[] as [NodeId, NodeId]

/** Watches a silent peer whose machine the daemon hears. Its kernel has answered one probe. */
async function watched() {
  const clock = createVirtualClock()
  const folder = mkdtempSync(join(tmpdir(), 'peer-watches-'))
  const init = { folder, keepAliveMs: 60_000, silenceMs: 120_000 }
  const near = createUnixChannels({ clock }, { local: SELF, ...init })
  const far = createUnixChannels({ clock }, { local: PEER, ...init })
  const kernel = createServer((socket) => socket.on('error', () => {})).listen(0, '127.0.0.1')
  const ended = new AbortController()
  onTestFinished(async () => {
    ended.abort()
    kernel.close()
    await Promise.all([near.stop(), far.stop()])
    rmSync(folder, { recursive: true })
  })
  await Promise.all([far.start(), once(kernel, 'listening')])
  far.accept('vm/')
  const channel = await near.open(PEER, 'vm/db/ram/1')
  const place = { host: '127.0.0.1', port: (kernel.address() as AddressInfo).port }
  const placesOf = vi.fn(() => [place])
  const verdicts: boolean[] = []
  const watches = new PeerWatches(clock)
  watches.setHeard([PEER])
  const watch = { channel, role: 'standby', signal: ended.signal } as const
  watches.detectorOver({ placesOf })(watch, (isDown) => verdicts.push(isDown))
  // The prober resets a connection when it has taken that as the answer.
  const [socket] = await once(kernel, 'connection')
  await new Promise((resolve) => void socket.on('close', resolve).resume())
  placesOf.mockClear()
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 10) {
      await clock.advance(10)
      for (let turn = 0; turn < 4; turn++) await setImmediate()
    }
  }
  return { watches, far, channel, kernel, placesOf, verdicts, pass }
}

it('probes a peer only when its machine is not heard, and then judges by itself', async () => {
  const { watches, kernel, placesOf, verdicts, pass } = await watched()
  await pass(500)
  expect(placesOf).not.toHaveBeenCalled()
  watches.setHeard([])
  await pass(2_000)
  expect(placesOf).toHaveBeenCalled()
  expect(verdicts).toEqual([])
  kernel.close()
  await pass(2_000)
  expect(verdicts).toEqual([true])
})

it('finds a peer down whose process has ended on a machine that is still heard', async () => {
  const { far, channel, kernel, verdicts, pass } = await watched()
  kernel.close()
  await far.stop()
  await vi.waitUntil(() => channel.state !== 'open', { timeout: 60_000 })
  await pass(500)
  expect(verdicts).toEqual([true])
})

it.each([
  { hasMemory: true, ttlMs: 3_600, ramMs: 1_400, willsMs: UNWATCHED_IDLE_MS },
  { hasMemory: false, ttlMs: 2_400, ramMs: 500, willsMs: 500 },
])('keeps one channel that finds a hung peer in time, with memory: $hasMemory', (one) => {
  const watches = new PeerWatches(createVirtualClock())
  let times: unknown
  const setIdleKeepAlive = (rule: IdleKeepAliveRule): void => {
    times = ['ram', 'wills', 'port'].map((what) =>
      rule({ remote: PEER, purpose: `vm/db/${what}/1` }),
    )
  }
  watches.slowDown([{ setIdleKeepAlive }], one)
  watches.setHeard([PEER])
  expect(times).toEqual([one.ramMs, one.willsMs, UNWATCHED_IDLE_MS])
  watches.setHeard([SELF])
  expect(times).toEqual([undefined, undefined, undefined])
})
