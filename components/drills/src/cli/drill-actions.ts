/** What the subcommands of `mycelium drill` do. It is loaded only when one of them runs. */
import { EXIT_FAILED, EXIT_OK, UsageError } from '@mycelium/component'
import { type CommandContext, findNode, type NodeOptions, pathsOf } from '@mycelium/component/cli'
import type { ContainedDrills } from '../drill/contained.ts'
import {
  type Death,
  DEATHS_OF_DISK,
  DEATHS_OF_PAIR,
  DEATHS_OF_RUNNING,
  DEATHS_OF_TWO,
  type FailoverInit,
} from '../drill/failover-options.ts'
import type { NetworkDrillInit, PrimaryDrillInit } from '../drill/options.ts'
import type { PairDrillInit } from '../drill/pair-options.ts'
import type { DescribedDrill } from './report-lines.ts'

export interface FailoverOptions extends Omit<FailoverInit, 'deaths'>, NodeOptions {
  readonly deaths?: readonly Death[]
  readonly running?: boolean
  readonly survive: 'memory' | 'disk'
}

/** With `-o json` the result is a {@link FailoverReport} with its schema. */
export async function failover(options: FailoverOptions, context: CommandContext): Promise<number> {
  if (options.survive === 'disk') return await reboot(options, context)
  const { running = false, two = false } = options
  const { deaths = two ? DEATHS_OF_TWO : running ? DEATHS_OF_RUNNING : DEATHS_OF_PAIR } = options
  if (two && deaths.some((death) => !DEATHS_OF_TWO.includes(death))) {
    throw new UsageError(`with --two, --deaths accepts only ${DEATHS_OF_TWO.join(', ')}`)
  }
  const init = { ...options, deaths }
  if (deaths.includes('both') && options.backups < 2) {
    throw new UsageError('--deaths both needs --standbys 2: one standby must survive')
  }
  if (running) checkRunning(init)
  else if (options.dataDir ?? options.configDir) {
    throw new UsageError('--data-dir and --config-dir name the node of --running')
  }
  const { runFailovers } = await import('../drill/run-failovers.ts')
  const { describeFailovers } = await import('../drill/failover-report.ts')
  const paths = running ? pathsOf(await findNode(options, context)) : undefined
  const report = await runFailovers(init, context, paths)
  context.result('mycelium.drill.failover/1', report, () => describeFailovers(report))
  return report.ok ? EXIT_OK : EXIT_FAILED
}

async function reboot(options: FailoverOptions, context: CommandContext): Promise<number> {
  const {
    deaths = DEATHS_OF_DISK,
    running,
    two,
    ttl,
    delay,
    loss,
    qemu,
    dataDir,
    configDir,
  } = options
  if (running || two || ttl || loss || delay > 0 || qemu.length > 0 || (dataDir ?? configDir)) {
    throw new UsageError('--survive disk takes only --kills, --deaths, --seconds and --standbys')
  }
  if (deaths.some((death) => !DEATHS_OF_DISK.includes(death))) {
    throw new UsageError(`with --survive disk, --deaths accepts only ${DEATHS_OF_DISK.join(', ')}`)
  }
  return await contained('reboot')({ ...options, deaths }, context)
}

/** Rejects options that would kill or slow down the machines of a network that is in use. */
function checkRunning({ deaths, delay, loss, qemu }: FailoverInit): void {
  const other = deaths.find((death) => !DEATHS_OF_RUNNING.includes(death))
  if (other !== undefined) {
    const possible = DEATHS_OF_RUNNING.join(' and ')
    throw new UsageError(`with --running, --deaths accepts only ${possible}, not ${other}`)
  }
  if (qemu.length > 0) throw new UsageError('--qemu cannot be used with --running')
  if (delay > 0) throw new UsageError('--delay cannot be used with --running')
  if (loss) throw new UsageError('--loss cannot be used with --running')
}

interface StateOptions extends Omit<PrimaryDrillInit, 'nodes'>, PairDrillInit {
  readonly two?: boolean
  readonly nodes: '3' | '5'
}

/** With `-o json` the result is a {@link PrimaryReport} with its schema. */
export async function state(options: StateOptions, context: CommandContext): Promise<number> {
  if (options.two) return await contained('pair')(options, context)
  const { drillPrimary } = await import('../drill/primary.ts')
  const { renderPrimaryReport } = await import('../drill/report.ts')
  const report = await drillPrimary({ ...options, nodes: options.nodes === '3' ? 3 : 5 }, context)
  context.result('mycelium.drill.state/1', report, () => renderPrimaryReport(report))
  return report.ok ? EXIT_OK : EXIT_FAILED
}

/** Returns the action of a drill that runs in its own namespaces. */
export function contained<Drill extends DescribedDrill>(drill: Drill) {
  return async (
    init: ContainedDrills[Drill]['init'],
    { signal, progress, result }: CommandContext,
  ): Promise<number> => {
    const { drillContained } = await import('../drill/contained.ts')
    const { REPORT_LINES } = await import('./report-lines.ts')
    const report = await drillContained(drill, init, { signal, note: progress, show: progress })
    result(`mycelium.drill.${drill}/1`, report, () => REPORT_LINES[drill](report))
    return report.ok ? EXIT_OK : EXIT_FAILED
  }
}

/** With `-o json` the result is a {@link NetworkReport} with its schema. */
export async function network(init: NetworkDrillInit, context: CommandContext): Promise<number> {
  const { drillNetwork } = await import('../drill/network.ts')
  const { renderNetworkReport } = await import('../drill/report.ts')
  const report = await drillNetwork(init, context)
  context.result('mycelium.drill.network/1', report, () => renderNetworkReport(report))
  return report.ok ? EXIT_OK : EXIT_FAILED
}
