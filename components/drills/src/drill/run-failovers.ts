import type { Paths } from '@mycelium/component'
import type { CommandContext } from '@mycelium/component/cli'
import { LiveView } from '../demo/view.ts'
import { drillContained } from './contained.ts'
import type { FailoverInit } from './failover-options.ts'
import type { FailoverReport } from './failover-report.ts'

/** Runs the failover drill with live output, in a test network or, with `paths`, a node's own. */
export async function runFailovers(
  init: FailoverInit,
  context: CommandContext,
  paths?: Paths,
): Promise<FailoverReport> {
  const view = new LiveView(context)
  const reporting = {
    signal: context.signal,
    note: (line: string) => view.note(line),
    show: (line: string) => view.show(line),
  }
  try {
    if (paths === undefined) return await drillContained('failover', init, reporting)
    const { drillRunningNetwork } = await import('./running-network.ts')
    return await drillRunningNetwork(init, { ...reporting, paths })
  } finally {
    view.end()
  }
}
