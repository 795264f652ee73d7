/** usage: warden.ts FOLDER LEASE_MS */
import { createUptimeClock } from '@mycelium/interface/system'
import { runWarden } from '../../src/component/warden.ts'

const [folder = '', leaseMs] = process.argv.slice(2)
const until = createUptimeClock().now() + Number(leaseMs)
await runWarden({ folder, until }, new AbortController().signal)
