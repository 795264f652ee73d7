/** Plans and deploys a WebAssembly module as a lock-step process. */
import { EXIT_FAILED, EXIT_OK } from '@mycelium/component'
import { type CommandContext, confirm } from '@mycelium/component/cli'
import { loadProcessRunner, type ProcessPlan, type RunOptions } from '@mycelium/processes/component'
import { PROCESS_SELECTION } from '../../../core/read/select-model.ts'
import { rows, warningLine } from './lines.ts'
import { DEPLOY_SCHEMA } from './project.ts'

const MEBIBYTE = 2 ** 20
/** The address of a server without `--listen`: a free port that only this machine reaches. */
const DEFAULT_ADDRESS = '127.0.0.1:0'

interface ProcessOrder extends RunOptions {
  readonly plan?: true
  /** Whether to ask before deploying. */
  readonly isAsked: boolean
}

/** Returns the exit code. A plan needs neither a daemon nor `wasm-opt`. */
export async function deployProcess(order: ProcessOrder, context: CommandContext): Promise<number> {
  const { planProcess, runProcess, renderPlace } = await loadProcessRunner()
  const found = await planProcess(order)
  const listen = found.listen ?? (found.acceptsConnections ? DEFAULT_ADDRESS : undefined)
  const plan = { kind: 'process', ...found, listen, selection: PROCESS_SELECTION }
  const isDeaf = listen !== undefined && !plan.acceptsConnections
  const warnings = isDeaf
    ? [`${order.file} does not import sock_accept, so it will answer no client of --listen`]
    : []
  const lines = [...planLines(plan), ...warnings.map(warningLine)].map((line) =>
    context.typed(line),
  )
  if (order.plan) {
    const next = 'Nothing was done. To deploy, run the same command without --plan'
    context.result(DEPLOY_SCHEMA, { outcome: 'planned', plan, warnings }, () => [...lines, next])
    return EXIT_OK
  }
  if (context.isForPeople) for (const line of lines) context.progress(line)
  if (order.isAsked && !(await confirm('Continue?', context))) {
    context.print('Nothing was done.')
    return EXIT_FAILED
  }
  const view = await runProcess({ ...order, ...(listen && { listen }) }, context)
  context.result(DEPLOY_SCHEMA, { outcome: 'created', process: view, warnings }, () => [
    renderPlace(view),
    context.typed(`See its output: mycelium process logs ${view.name}`),
  ])
  return view.exit?.code ? EXIT_FAILED : EXIT_OK
}

function planLines(plan: ProcessPlan): string[] {
  const { name, initialMemoryBytes, memoryBytesMax } = plan
  const { why, survives, cost, lacks } = PROCESS_SELECTION
  return [
    ...rows('process', [name]),
    ...rows('model', [`lock-step: ${why}`]),
    ...rows('memory', [
      `${Math.ceil(initialMemoryBytes / MEBIBYTE)} MiB at the start, and up to ` +
        `${memoryBytesMax / MEBIBYTE} MiB with its files, on each node`,
    ]),
    ...rows('address', [addressLine(plan)]),
    ...rows('on failure', survives),
    ...rows('latency', [cost]),
    ...rows('refused', [lacks]),
    ...rows('needs', ['three full or light nodes, and wasm-opt (binaryen) on this machine']),
  ]
}

function addressLine({ name, listen }: ProcessPlan): string {
  if (listen === undefined)
    return `none, since it accepts no connections; for its input: mycelium process attach ${name}`
  return listen.endsWith(':0')
    ? `a free port at ${listen.slice(0, -2)} of this node; --listen sets another address`
    : `${listen} of this node`
}
