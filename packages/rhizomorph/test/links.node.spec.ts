/** Tests link failures between network namespaces, and backpressure from a stopped receiver. */
import { describe, expect, it } from 'vitest'
import { breakAll, breakOne, breakRelay, type FaultReport } from '../bench/links/faults.ts'
import { stopReceiver } from '../bench/links/memory.ts'
import { Setting } from '../bench/links/setting.ts'
import { whyNoShapedNetwork } from '@mycelium/test-support/shaped-network'
import { resolveChannelConfig } from '../src/channel-config.ts'

const MEGABYTE: number = 2 ** 20
const FAULT = { megabits: [100, 100, 100], bytes: 16 * MEGABYTE } as const
const RELAY = { megabits: [100, 100], bytes: 12 * MEGABYTE } as const
const OUTAGE_MS = 400
const STOPPED_BYTES: number = 144 * MEGABYTE

const lack = whyNoShapedNetwork()
const why = lack === '' ? '' : ` (not tried: ${lack})`

/** Logs the gap for information only. `npm run bench -- links` measures it properly. */
function tell(what: string, { gapMs }: FaultReport): void {
  console.log(`${what}: nothing came for ${gapMs.toFixed(0)} ms`)
}

describe.skipIf(lack !== '')(`links between network namespaces${why}`, () => {
  it.each(['reset', 'drop'] as const)(
    'one of three breaks (%s) in the middle of a transfer: nothing is lost',
    async (fault) => {
      const report = await breakOne(fault, FAULT)
      expect(report.linksUp).toBe(2)
      tell(fault, report)
    },
  )

  it.each(['reset', 'drop'] as const)(
    'all break (%s), and one recovers within the grace period: the transfer completes',
    async (fault) => {
      const afterMs = await breakAll(fault, { ...FAULT, outageMs: OUTAGE_MS })
      console.log(`${fault} of all: the next message ${afterMs.toFixed(0)} ms after the outage`)
    },
  )

  it.each(['kill', 'spoil'] as const)('a relay fails (%s): only its link is lost', async (how) => {
    const report = await breakRelay(how, RELAY)
    expect(report.linksUp).toBe(1)
    tell(`relay, ${how}`, report)
  })

  it('a link added during a transfer carries its share', async () => {
    await using setting = await Setting.create([100, 100])
    const { ends } = setting
    await setting.open(setting.paths([0]))
    const half = ends.receiver.told('half')
    const order = { bytes: 12 * MEGABYTE, messageBytes: MEGABYTE / 4, isHashed: true }
    const transferred = ends.transfer(order)
    await half
    await ends.sender.ask({ kind: 'set-paths', paths: setting.paths() })
    await transferred
    await ends.untilLinksUp(2)
    await ends.transfer(order)
    const { links } = (await ends.status()).sender
    expect(links.map(({ sentBytes }) => sentBytes > 0)).toEqual([true, true])
  })
})

describe('a receiver that does not read', () => {
  it('applies backpressure to the sender: neither side exceeds its buffer', async () => {
    // Each end fills its share for bulk messages, which is 15/16 of its buffer.
    const { bufferBytesMax } = resolveChannelConfig({})
    const fullBytes = (2 * 15 * bufferBytesMax) / 16
    const { heldBytes, fullMegabytes } = await stopReceiver(STOPPED_BYTES, fullBytes)
    expect(heldBytes).toBe(fullBytes)
    console.log('resident megabytes', fullMegabytes)
  })
})
