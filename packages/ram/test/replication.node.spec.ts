/** Tests replication over real unix and TLS sockets that are cut and restored. */
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import type { BulkChannel, BulkChannelProvider, NodeId, Startable } from '@mycelium/interface'
import { afterEach, describe, expect, it } from 'vitest'
import { createBoottimeClock, createPrimary, createRegion } from '../src/index.ts'
import { createSystemRandom } from '@mycelium/identity'
import { createNodeCertificate, createTlsChannels, createUnixChannels } from '@mycelium/rhizomorph'
import { Cable, JumpingClock } from '@mycelium/rhizomorph/testing'
import { removeFolder, temporaryFolder } from './kit/folders.ts'
import {
  bringInSync,
  firstDifference,
  makeStandby,
  nextEvent,
  PAGE,
  replicate,
  stampPages,
} from './kit/cluster.ts'

const BYTES = 512 * PAGE
const PRIMARY = 'primary' as NodeId
const STANDBY = 'standby' as NodeId
const PURPOSE = 'ram/example/1'
/** The timeouts are minutes long, so that only the test's clock triggers them. */
const PATIENT = {
  graceMs: 600_000,
  silenceMs: 200_000,
  connectMs: 100_000,
  backoffMs: 1,
  backoffMsMax: 4,
}
/** The channels' buffer limits, which exceed the data that may be in flight. */
const ROOM = { bufferBytesMax: 2 ** 22, messageBytesMax: 2 ** 21 }

interface Wiring {
  /** The primary's provider, which opens the channels. */
  readonly near: BulkChannelProvider & Startable
  readonly far: BulkChannelProvider & Startable
  readonly cable: Cable
  readonly clock: JumpingClock
}

const cleanups: (() => unknown)[] = []
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup()
})

async function wireUnix(): Promise<Wiring> {
  const folders = [await temporaryFolder(), await temporaryFolder()] as const
  for (const folder of folders) cleanups.push(() => removeFolder(folder))
  const clock = new JumpingClock()
  const deps = { clock, random: createSystemRandom() }
  const init = { ...PATIENT, ...ROOM }
  // Each side has its own directory, and a cable connects them.
  const near = createUnixChannels(deps, { ...init, local: PRIMARY, folder: folders[0] })
  const far = createUnixChannels(deps, { ...init, local: STANDBY, folder: folders[1] })
  for (const channels of [near, far]) {
    await channels.start()
    cleanups.push(() => channels.stop())
  }
  const cable = new Cable({ path: far.socketPath(STANDBY) })
  await cable.listen({ path: join(folders[0], `${STANDBY}.sock`) })
  cleanups.push(() => cable.close())
  return { near, far, cable, clock }
}

async function wireTls(): Promise<Wiring> {
  const host = '127.0.0.1'
  const keys = [createNodeCertificate(PRIMARY), createNodeCertificate(STANDBY)] as const
  const clock = new JumpingClock()
  const deps = { clock, random: createSystemRandom() }
  const init = { ...PATIENT, ...ROOM }
  const far = createTlsChannels(deps, {
    ...init,
    ...keys[1],
    local: STANDBY,
    peers: [{ node: PRIMARY, fingerprint: keys[0].fingerprint }],
    listen: { host, port: 0 },
  })
  await far.start()
  cleanups.push(() => far.stop())
  const cable = new Cable(far.address ?? { host, port: 0 })
  const { port } = (await cable.listen({ host, port: 0 })) as AddressInfo
  cleanups.push(() => cable.close())
  const near = createTlsChannels(deps, {
    ...init,
    ...keys[0],
    local: PRIMARY,
    peers: [{ node: STANDBY, fingerprint: keys[1].fingerprint, paths: [{ host, port }] }],
  })
  await near.start()
  cleanups.push(() => near.stop())
  return { near, far, cable, clock }
}

for (const [name, wire] of [
  ['unix', wireUnix],
  ['TLS', wireTls],
] as const) {
  describe(`over ${name} sockets`, () => {
    async function setup() {
      const wiring = await wire()
      const region = createRegion({ bytes: BYTES })
      const primary = createPrimary({ region, clock: createBoottimeClock() })
      await primary.start()
      const other = makeStandby(STANDBY, BYTES)
      cleanups.push(async () => {
        await primary.stop()
        await other[Symbol.asyncDispose]()
        region.close()
      })
      const accepted = wiring.far.accept('ram/')[Symbol.asyncIterator]()
      /** Opens a new session. */
      const connect = async (): Promise<readonly [BulkChannel, BulkChannel]> => {
        const [near, far] = await Promise.all([wiring.near.open(STANDBY, PURPOSE), accepted.next()])
        if (far.done === true) throw new Error('no channel was accepted')
        primary.attach(near)
        await other.standby.attach(far.value)
        return [near, far.value]
      }
      const expectSame = (): void => {
        expect(firstDifference(region.buffer, other.region.buffer)).toBeUndefined()
      }
      return { ...wiring, region, primary, other, connect, expectSame }
    }

    it('checkpoints arrive, are acknowledged, and can be promoted', async () => {
      const { region, primary, other, connect, expectSame } = await setup()
      await connect()
      stampPages(region, 0, 512)
      await bringInSync({ primary })
      for (let round = 0; round < 20; round++) {
        stampPages(region, round * 20, 30, round)
        expect((await replicate({ primary })).by).toEqual([STANDBY])
        expectSame()
      }
      const { name: epoch } = await other.standby.promote()
      expect(epoch).toEqual(primary.stats().lastAcknowledged)
    })

    it('a link cut mid-checkpoint recovers, and the primary resends nothing', async () => {
      const { region, primary, other, connect, cable, expectSame } = await setup()
      const [channel] = await connect()
      await bringInSync({ primary })
      const lost: unknown[] = []
      primary.addEventListener('backup:lost', ({ detail }) => lost.push(detail))
      for (const [round, part] of [0.05, 0.25, 0.5, 0.75, 0.95].entries()) {
        const { applied } = other.standby
        const { sentBytes } = primary.stats()
        stampPages(region, 0, 512, round)
        const suspended = nextEvent(channel, 'suspended')
        const cut = cable.cutAfter(BYTES * part)
        const { name, acknowledged } = await primary.checkpoint()
        const { lastEpochBytes } = primary.stats()
        expect(lastEpochBytes).toBeGreaterThan(0.98 * BYTES)
        let isPending = true
        const settle = (): void => {
          isPending = false
        }
        acknowledged.then(settle, settle)
        await cut
        await suspended
        expect(isPending).toBe(true)
        expect(other.standby.applied).toEqual(applied)
        cable.mend()
        expect(await acknowledged).toEqual({ name, by: [STANDBY] })
        expect(primary.stats().sentBytes - sentBytes).toBeLessThan(lastEpochBytes + PAGE)
        expectSame()
      }
      expect(lost).toEqual([])
    })

    it('a lost session is replaced by a new one, which sends the missed pages', async () => {
      const { region, primary, other, connect, cable, clock, expectSame } = await setup()
      const channels = await connect()
      stampPages(region, 0, 512)
      await bringInSync({ primary })
      const suspended = Promise.all(channels.map((end) => nextEvent(end, 'suspended')))
      const detached = nextEvent(other.standby, 'detached')
      const lost = nextEvent<{ reason: unknown }>(primary, 'backup:lost')
      cable.cut()
      stampPages(region, 7, 3, 2)
      const { acknowledged } = await primary.checkpoint()
      await suspended
      clock.jump(PATIENT.graceMs)
      expect((await lost).reason).toMatchObject({ code: 'ERR_BULK_SESSION_LOST' })
      await detached
      expect((await acknowledged).by).toEqual([])
      cable.mend()
      const before = primary.stats().sentBytes
      await connect()
      await bringInSync({ primary })
      expectSame()
      expect(primary.stats().sentBytes - before).toBeLessThan(8 * PAGE)
    })
  })
}
