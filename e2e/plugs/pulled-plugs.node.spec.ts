/** The active host of a guest that moves files dies again and again, and nothing is lost. */
import { randomInt } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { IS_LONG_FORM, shortOrLong } from '@mycelium/test-support/long-form'
import { expect, test } from 'vitest'
import {
  makeNetworkKit,
  type NetworkClient,
  type NetworkHost,
  whyNoDatabase,
} from '../../packages/endophyte/test/network/network-kit.ts'

const PLUGS = shortOrLong(3, 100)
/** The hosts' disks are compared this often, and at the end. That takes as long as a plug. */
const PLUGS_PER_SNAPSHOT = shortOrLong(2, 5)
const WORKERS = 3
/** The plug is pulled at a random time up to this long after a checkpoint has arrived. */
const PLUG_MS_MAX = 300
/** A plug takes a few seconds, and several times that on a busy machine. */
const BUSY_MS_MAX = 180_000 + PLUGS * 60_000
const why = whyNoDatabase()

// This saves a second for each new host process. Cached code would not count toward coverage.
if (IS_LONG_FORM) {
  const cache = new URL('../../node_modules/.cache/sources', import.meta.url)
  process.env['NODE_COMPILE_CACHE'] = fileURLToPath(cache)
}

/** Lets the workers make a few changes. The others are then at any point of theirs. */
async function work(client: NetworkClient, where: string): Promise<void> {
  expect((await client.resume(randomInt(2, 5))).problems, where).toEqual([])
}

/** A standby that refuses a checkpoint is repaired, which must not hide the fault. */
function expectSameMemory({ told }: NetworkHost, where: string): void {
  const mismatches = told.flatMap((event) => (event.type === 'compared' ? event.mismatchPages : []))
  expect(new Set(mismatches), `pages that differ, ${where}`).toEqual(new Set([0]))
  const phases = told.filter((event) => event.type === 'standby')
  const inSyncAt = phases.findIndex(({ phase }) => phase === 'in-sync')
  expect(phases.slice(inSyncAt + 1), `what became of the standby, ${where}`).toEqual([])
}

async function expectSameDisks(hosts: readonly NetworkHost[], snapshot: string): Promise<void> {
  const [one, other] = await Promise.all(hosts.map((host) => host.hashDisk(snapshot)))
  expect(other, `the standby's disk at ${snapshot}`).toBe(one)
}

test.skipIf(why)(
  `${PLUGS} pulled plugs during uploads and copies lose nothing${why && ` (not tried: ${why})`}`,
  async () => {
    await using kit = await makeNetworkKit(undefined, 'shell')
    let active = kit.startHost('first', 'active')
    await active.serves()
    const client = kit.startClient(WORKERS)
    for (let plug = 1; ; plug++) {
      const where = `before plug ${plug}`
      // The host that died returns with its disk, which has writes that the guest never made.
      const standby = kit.startHost(active.id === 'first' ? 'second' : 'first', 'standby')
      await standby.first('ready')
      await active.protectedBy(standby)
      await work(client, where)
      if (plug % PLUGS_PER_SNAPSHOT === 0 || plug > PLUGS) {
        await expectSameDisks([active, standby], `plug-${plug}`)
        await work(client, where)
      }
      if (plug > PLUGS) break
      await active.compareMemory()
      await delay(randomInt(PLUG_MS_MAX))
      await active.kill()
      expect(await standby.first('takeover'), `plug ${plug}`).toMatchObject({ mismatchPages: 0 })
      for (const host of [active, standby]) expectSameMemory(host, where)
      active = standby
    }
    expect((await client.readAll()).problems).toEqual([])
    await active.compareMemory()
    expectSameMemory(active, 'at the end')
  },
  BUSY_MS_MAX,
)
