import { codeOf } from '@mycelium/component'
import { createBoottimeClock } from '@mycelium/ram'
import { drillBackup } from '../drill/backup/drill.ts'
import type { ContainedCommand, ContainedEvent } from '../drill/contained.ts'
import { drillFailover, type FailoverDeps } from '../drill/failover.ts'
import { drillHealth } from '../drill/health/drill.ts'
import { drillSoak, drillUpgrade } from '../drill/maintenance/drill.ts'
import { drillMajority } from '../drill/majority.ts'
import { drillPair } from '../drill/pair.ts'
import { drillProcess } from '../drill/process/drill.ts'
import { drillProject } from '../drill/project/drill.ts'
import { drillRebalance } from '../drill/rebalance.ts'
import { drillReboot } from '../drill/reboot.ts'
import { drillService } from '../drill/service.ts'
import { drillVolume } from '../drill/volume.ts'
import { drillWeek } from '../drill/week/drill.ts'
import { tellParent, untilParentGone } from './parent.ts'

/** Runs a drill inside its namespaces, as requested by the parent outside. */
export async function runContainedDrill(signal: AbortSignal): Promise<number> {
  const ended = untilParentGone(signal)
  const tell = (event: ContainedEvent): void => tellParent(event)
  const command = await new Promise<ContainedCommand>((resolve, reject) => {
    process.once('message', resolve)
    ended.addEventListener('abort', () => reject(ended.reason as Error))
  })
  try {
    const report = await run(command, {
      folder: command.folder,
      clock: createBoottimeClock(),
      signal: ended,
      note: (text) => tell({ type: 'note', text }),
      show: (text) => tell({ type: 'show', text }),
    })
    tell({ type: 'report', report })
  } catch (error) {
    const { message } = error as Error
    tell({ type: 'failed', code: codeOf(error), message })
  }
  return 0
}

async function run(
  command: ContainedCommand,
  deps: FailoverDeps,
): Promise<Extract<ContainedEvent, { readonly type: 'report' }>['report']> {
  switch (command.drill) {
    case 'backup':
      return await drillBackup(command.init, deps)
    case 'failover':
      return await drillFailover(command.init, deps)
    case 'health':
      return await drillHealth(command.init, deps)
    case 'majority':
      return await drillMajority(command.init, deps)
    case 'pair':
      return await drillPair(command.init, deps)
    case 'process':
      return await drillProcess(command.init, deps)
    case 'project':
      return await drillProject(command.init, deps)
    case 'rebalance':
      return await drillRebalance(command.init, deps)
    case 'reboot':
      return await drillReboot(command.init, deps)
    case 'service':
      return await drillService(command.init, deps)
    case 'soak':
      return await drillSoak(command.init, deps)
    case 'upgrade':
      return await drillUpgrade(command.init, deps)
    case 'volume':
      return await drillVolume(command.init, deps)
    case 'week':
      return await drillWeek(command.init, deps)
  }
}
