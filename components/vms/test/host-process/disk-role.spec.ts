import type { WatchPeer } from '@mycelium/endophyte'
import { createMemoryChannelPair } from '@mycelium/interface/testing'
import { expect, it } from 'vitest'
import type { FromHost } from '../../src/host-protocol/host-wire.ts'
import { bootTurnsOf, hostWatchOver } from '../../src/host-process/disk-role.ts'
import { StateReporter } from '../../src/host-process/state-reporter.ts'
import { HostTurns } from '../../src/host-process/host-turns.ts'

it('a host that was down counts as up when its next channel arrives', () => {
  const { signal } = new AbortController()
  const { acceptor } = createMemoryChannelPair()
  let connect = (): void => {}
  let reportPeer = (_: boolean): void => {}
  // A detector reports only changes, and each new one begins with a machine that is up.
  const watchPeer: WatchPeer = (_, changed) => void (reportPeer = changed)
  const watchHost = hostWatchOver(
    { followChannels: (_, until, use) => void (connect = () => use(acceptor, until)) },
    watchPeer,
  )
  const reports: boolean[] = []
  watchHost(acceptor.remote, signal, (isDown) => reports.push(isDown))
  connect()
  reportPeer(true)
  connect()
  expect(reports.slice(-2)).toEqual([true, false])
})

it.each([
  ['keeps its turn under the lease', false, ['ask-turn']],
  ['that is given up ends its turn', true, ['ask-turn', 'end-turn', 'end-turn', 'ask-turn']],
])('an early boot %s', async (_, isGivenUp, expected) => {
  const told: FromHost['type'][] = []
  const turns: HostTurns = new HostTurns((message) => {
    if (message.type === 'ask-turn') queueMicrotask(() => turns.granted(message.id))
    return told.push(message.type) > 0
  })
  turns.setQueue(true)
  const reporter = new StateReporter(() => true)
  const { prepareEarlyBoot, awaitTurn } = bootTurnsOf({ turns, reporter, volumeBytes: () => 4_096 })
  const early = new AbortController()
  expect(await prepareEarlyBoot(early.signal)).toEqual({ sizeBytes: 4_096 })
  if (isGivenUp) early.abort()
  await awaitTurn(new AbortController().signal)
  expect(told).toEqual(expected)
})
