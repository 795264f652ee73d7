/** A client's connection to a guest survives the failure of the guest's hosts. */
import { ONLY_LONG, shortOrLong } from '@mycelium/test-support/long-form'
import { describe, expect, test } from 'vitest'
import { probeQemu } from '../src/index.ts'
import type { ClockReport } from './programs/clock-client.ts'
import { makeNetworkKit, whyNoTap } from './network/network-kit.ts'
import { downloadThroughTakeovers } from './network/transfer.ts'

const INTERVAL_MS = 50
const CLOCK_CLIENT = new URL('programs/clock-client.ts', import.meta.url)
const CLOCK_MS_MAX = 100
/** The number of consecutive clock readings, which span seconds of a protected guest. */
const READINGS = 10
const why = whyNoTap()

describe.skipIf(why !== '')(`a client of a guest${why && ` (not tried: ${why})`}`, () => {
  test('keeps its connection, keys and guest time when hosts and QEMU are killed', async () => {
    await using kit = await makeNetworkKit(INTERVAL_MS)
    let active = kit.startHost('first', 'active')
    await active.serves()
    const client = kit.startClient(4)
    const clock = kit.startProgram<ClockReport>(CLOCK_CLIENT)
    const keepsTime = async (): Promise<true> => {
      const before = clock.told.length
      return await clock.until('right time', (told) => {
        const last = told.slice(Math.max(before, told.length - READINGS))
        const isRight = last.every((offMs) => Math.abs(offMs) < CLOCK_MS_MAX)
        return last.length === READINGS && isRight ? true : undefined
      })
    }
    const standbys = shortOrLong(['second'], ['second', 'third'])
    for (const id of standbys) {
      const standby = kit.startHost(id, 'standby')
      await standby.first('ready')
      await active.protectedBy(standby)
      expect(await client.resume(40)).toMatchObject({ problems: [] })
      await keepsTime()
      await active.kill()
      expect(await client.resume(40)).toMatchObject({ problems: [] })
      await standby.first('takeover')
      active = standby
    }
    await keepsTime()
    await clock[Symbol.asyncDispose]() // Stop the clock client to reduce the guest's load.
    const { answered, problems } = await client.readAll()
    expect(problems).toEqual([])
    expect(answered).toBeGreaterThanOrEqual(80 * standbys.length)
  })

  test('uploads, and downloads through a takeover, with offloads in the card', async () => {
    const qemu = await probeQemu()
    await downloadThroughTakeovers([qemu, qemu])
  })

  // In CI, the memory drill uses this tier, without a network card.
  test.skipIf(ONLY_LONG)(`loses no write of QEMU's card with tier log${ONLY_LONG}`, async () => {
    await using kit = await makeNetworkKit(INTERVAL_MS, 'redis', undefined, 'log')
    const active = kit.startHost('first', 'active')
    await active.serves()
    const client = kit.startClient(4)
    const standby = kit.startHost('second', 'standby')
    await standby.first('ready')
    await active.protectedBy(standby)
    expect(await client.resume(80)).toMatchObject({ problems: [] })
    const compared = active.told.flatMap((one) =>
      one.type === 'compared' ? one.mismatchPages : [],
    )
    expect(new Set(compared)).toEqual(new Set([0]))
    await active.kill()
    expect(await client.resume(40)).toMatchObject({ problems: [] })
    expect(await client.readAll()).toMatchObject({ problems: [] })
  })
})
