import { EXIT_FAILED, EXIT_NOT_READY, EXIT_OK } from '@mycelium/component'
import { type AddCommand, type CommandContext, integer } from '@mycelium/component/cli'
import { DEFAULT_GUEST } from '../demo/options.ts'
import type { Death } from '../drill/failover-options.ts'

/** The demo's failures: a crash of all processes that run the VM, then a power failure. */
const DEATHS: readonly Death[] = ['node', 'plug']

interface DemoOptions {
  readonly kills: number
  readonly seconds: number
}

/** Adds `mycelium demo`. */
export const addDemo: AddCommand = (program, act) => {
  program
    .command('demo')
    .description('Watch a Redis VM survive the failure of its host')
    .option('--kills <count>', 'number of host failures', integer(0, 1_000), 2)
    .option('--seconds <count>', 'seconds of load before each failure', integer(1, 86_400), 3)
    .action(act(demo))
}

/** Runs the memory drill instead where no test network is possible, and says what is missing. */
async function showGuestAlone(
  options: DemoOptions,
  context: CommandContext,
  why: string,
): Promise<number> {
  context.progress(`cannot create a test network (${why}): running the memory drill instead`)
  const { runDemo } = await import('../demo/run-demo.ts')
  const { reportOf } = await import('../drill/failover-report.ts')
  const code = await runDemo({ ...DEFAULT_GUEST, ...options }, { ...context, result: () => {} })
  const missing = `that connections survive cannot be shown here: ${why}`
  context.progress(`${missing}; run it as root, or see mycelium doctor`)
  const found = { accel: '', backups: 1, kills: [], failures: [missing] }
  context.result('mycelium.demo/2', reportOf(found), () => [])
  return code === EXIT_OK ? EXIT_NOT_READY : code
}

/** With `-o json` the result is a `FailoverReport` with its schema. */
async function demo(options: DemoOptions, context: CommandContext): Promise<number> {
  const { whyNotContained } = await import('../drill/contained.ts')
  const why = whyNotContained()
  if (why !== '') return await showGuestAlone(options, context, why)
  const { runFailovers } = await import('../drill/run-failovers.ts')
  const { describeFailovers } = await import('../drill/failover-report.ts')
  const init = { ...options, deaths: DEATHS, backups: 1, delay: 0, mbit: 0, qemu: [], slack: 1 }
  const report = await runFailovers(init, context)
  for (const line of describeFailovers(report)) context.progress(line)
  context.result('mycelium.demo/2', report, () => [])
  return report.ok ? EXIT_OK : EXIT_FAILED
}
