/**
 * usage: keeping-standby.ts FOLDER BYTES
 *
 * Runs a standby in the memory file on descriptor 3, for any primary that opens a channel in
 * FOLDER. It reports `ready` when it listens, and runs until it is killed.
 */
import type { NodeId } from '@mycelium/interface'
import { adoptRegion, createStandby, createBoottimeClock } from '../../src/index.ts'
import { createSystemRandom } from '@mycelium/identity'
import { createUnixChannels } from '@mycelium/rhizomorph'

const [folder = '', bytes] = process.argv.slice(2)
const region = adoptRegion({ fd: 3, bytes: Number(bytes) })
const standby = createStandby({ region })
const deps = { clock: createBoottimeClock(), random: createSystemRandom() }
const channels = createUnixChannels(deps, { local: 'standby' as NodeId, folder })
await channels.start()
process.on('disconnect', () => process.exit(0))
process.send?.('ready')
for await (const channel of channels.accept('ram/')) await standby.attach(channel)
