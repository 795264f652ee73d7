import type { StandbyFigures } from '../../core/standby-record.ts'
import type { DrillNode } from '../drill-node.ts'
import { BOOT_MS_MAX, REDIS_PORT, TAKEOVER_MS_MAX } from '../failover-options.ts'
import type { Waits } from '../paced-requests.ts'
import { deployShop, type DrillLanDeps, RANGE, waitProtected } from '../project/lan.ts'
import { SHOP } from '../project/shop.ts'
import { DrillFailedError } from '../until.ts'
import { WriterProcess } from '../writer-process.ts'
import type { Machines } from './machines.ts'
import { StandbyWatch } from './standby-watch.ts'
import type { Workload } from './workload.ts'

/** Deploys the shop. A laptop writes to its database over one connection, which must last. */
export async function startDatabase(
  machines: Machines,
  slack: number,
  deps: DrillLanDeps,
): Promise<Workload> {
  const { formation, laptop, nodes } = machines
  deps.note(`deploying ${SHOP}: Redis with a volume, and a web server with a directory`)
  await nodes[0].command('house.range', { range: RANGE })
  await deployShop({ at: nodes[0], edition: 1, options: [] }, deps)
  const { address: host } = await waitProtected(formation, SHOP)
  const init = { host, port: REDIS_PORT, paced: true }
  const writer = new WriterProcess(init, laptop.prefix, deps.signal)
  const { runId } = await writer.report(BOOT_MS_MAX * slack)
  deps.note(`a laptop writes numbered keys to ${host}, over one connection`)
  const watch = new StandbyWatch(async () => (await machines.ask('vm.show', { name: SHOP })).vm)
  return {
    waitProtected: async (): Promise<DrillNode> => (await waitProtected(formation, SHOP)).runner,
    takeStandby: (): StandbyFigures => watch.take(),
    async takeWaits(): Promise<Waits> {
      const { waits, problem } = await writer.report(TAKEOVER_MS_MAX * slack)
      if (waits === undefined) throw new DrillFailedError(`the connection ended: ${problem}`)
      return waits
    },
    async verify(): Promise<void> {
      const { failures } = await writer.conclude(runId, slack)
      if (failures.length > 0) throw new DrillFailedError(failures.join('; '))
    },
    async [Symbol.asyncDispose](): Promise<void> {
      watch.stop()
      await writer[Symbol.asyncDispose]()
    },
  }
}
