/** A guest's acknowledged disk writes survive the failure of its hosts. */
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { describe, expect, test } from 'vitest'
import { makeNetworkKit, type NetworkHost, whyNoDatabase } from './network/network-kit.ts'

const INTERVAL_MS = 50
/** The test takes 40 s, and several times that on a busy machine. */
const BUSY_MS_MAX = 300_000
const why = whyNoDatabase()

// In CI, standbys.e2e restores a disk after its failover, and demo.e2e checks PostgreSQL's rows.
const NOT_TRIED = ONLY_LONG || (why && ` (not tried: ${why})`)

describe.skipIf(NOT_TRIED)(`the database of a guest${NOT_TRIED}`, () => {
  test(
    'loses nothing when its hosts are killed, one by one and all at once',
    async () => {
      await using kit = await makeNetworkKit(INTERVAL_MS, 'postgres')
      let active = kit.startHost('first', 'active')
      await active.serves()
      const client = kit.startClient(0)
      const protect = async (id: string): Promise<NetworkHost> => {
        const standby = kit.startHost(id, 'standby')
        await standby.first('ready')
        await active.protectedBy(standby)
        expect(await client.resume(10)).toMatchObject({ problems: [] })
        return standby
      }
      // A host that was killed returns with a nearly current disk.
      for (const id of ['second', 'first', 'second']) {
        const standby = await protect(id)
        await active.kill()
        expect(await client.resume(10)).toMatchObject({ problems: [] })
        await standby.first('takeover')
        active = standby
      }
      const last = await protect('first')
      await Promise.all([active.kill(), last.kill()])
      const { answered } = await client.resume(0)
      const survivor = kit.startHost('first', 'survivor')
      await survivor.serves()
      expect(await kit.startClient(answered).readAll()).toMatchObject({ problems: [] })
    },
    BUSY_MS_MAX,
  )
})
