/** usage: supervisor.ts FOLDER LEASE_MS */
import { createUptimeClock } from '@mycelium/interface/system'
import { runSupervisor } from '../../src/component/supervisor.ts'

const [folder = '', leaseMs] = process.argv.slice(2)
const until = createUptimeClock().now() + Number(leaseMs)
await runSupervisor({ folder, until }, new AbortController().signal)
